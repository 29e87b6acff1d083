#!/usr/bin/env python3
"""The Conan recipe: a program outside of the checkout gets the library from it, and leads a group on `leasehold dev`.

    conan.py SOURCE BUILD

libcurl, jansson and libyaml are those of the system: recipes without files stand for them, so that the test needs no server with packages."""
import shutil
import sys

from outside import Outside, needs_pip, run

STAND_IN = """from conan import ConanFile

class StandIn(ConanFile):
    def package_info(self):
        self.cpp_info.includedirs = self.cpp_info.libdirs = self.cpp_info.bindirs = []
        self.cpp_info.system_libs = [self.name.replace("lib", "")]
"""


class Conan(Outside):
    def test_from_the_recipe(self) -> None:
        self.must(sys.executable, "-m", "venv", "venv")
        self.must("venv/bin/pip", "install", "conan>=2.7.1")
        home = self.folder / "home"
        conan, env = self.folder / "venv/bin/conan", {"CONAN_HOME": str(home)}
        self.must(conan, "profile", "detect", env=env)
        no_server = ["--no-remote", "--conf=tools.cmake.cmake_layout:test_folder=$TMP"]
        (self.folder / "stand_in.py").write_text(STAND_IN)
        for name, module in (("libcurl", "libcurl"), ("jansson", "jansson"), ("libyaml", "yaml-0.1")):
            version = self.must("pkg-config", "--modversion", module).strip()
            self.must(conan, "create", "stand_in.py", f"--name={name}", f"--version={version}", *no_server, env=env)
        self.must(conan, "create", self.repository / "packaging/conan", *no_server, env=env)

        program = self.folder / "program"
        shutil.copytree(self.source / "tests/packaging/consumer", program)
        (program / "conanfile.txt").write_text("[requires]\nleasehold/[>=0.1]\n[generators]\nCMakeDeps\nCMakeToolchain\n")
        self.must(conan, "install", ".", "--output-folder=build", *no_server, folder=program, env=env)
        self.must("cmake", "-S", ".", "-B", "build", "-DCMAKE_TOOLCHAIN_FILE=build/conan_toolchain.cmake", "-DCMAKE_BUILD_TYPE=Release", folder=program)
        self.must("cmake", "--build", "build", folder=program)
        self.assertIn(str(home), self.must("ldd", program / "build/program"))
        self.assert_leads(str(program / "build/program"))


if __name__ == "__main__":
    needs_pip("conan")
    run(Conan)
