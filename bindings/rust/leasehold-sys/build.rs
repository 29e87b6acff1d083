//! Finds libleasehold by pkg-config, or else compiles it from the source in `c/`.
use std::env;
use std::path::{Path, PathBuf};
use std::process::{Command, exit};

/// The folders of `c/src` that make up the library, as in src/library/CMakeLists.txt.
const MODULES: &str = "balancer base camel cluster election http io kube library membership roster service service/features service_state settings wire";
/// What the test double has in addition.
const TESTING_MODULES: &str = "fake/store fake/testing";
/// Stands in for the files that read YAML, in a build without kubeconfigs.
const LEFT_OUT: &str = "no_kubeconfig.c";
/// The functions that the library and its test double define differently. Those of the double get other names, so that a test can use both.
const HOST_FUNCTIONS: &str = "dispatch fd idle open run start_thread unref";
/// Name and least version for pkg-config, and the package of Debian.
const NEEDED: [(&str, &str, &str); 3] = [
    ("libcurl", "7.88", "libcurl4-openssl-dev"),
    ("jansson", "2.14", "libjansson-dev"),
    ("yaml-0.1", "0.1", "libyaml-dev"),
];

fn main() {
    for variable in ["LEASEHOLD_NO_BUNDLED", "OBJCOPY", "DOCS_RS"] {
        println!("cargo::rerun-if-env-changed={variable}");
    }
    for path in ["build.rs", "c", "vendor"] {
        println!("cargo::rerun-if-changed={path}");
    }
    if env::var_os("DOCS_RS").is_some() {
        return; // only the documentation is built, and nothing is linked
    }
    if env::var("CARGO_CFG_TARGET_OS").as_deref() != Ok("linux") {
        fail("leasehold runs on Linux only: list it under [target.'cfg(target_os = \"linux\")'.dependencies]");
    }
    let must_compile = has("BUNDLED") || has("VENDORED") || has("TESTING");
    if must_compile || !find_installed() {
        if env::var_os("LEASEHOLD_NO_BUNDLED").is_some_and(|value| !value.is_empty()) {
            fail(match must_compile {
                true => {
                    "the features bundled, vendored and testing compile the library: leave them out, or unset LEASEHOLD_NO_BUNDLED"
                }
                false => {
                    "pkg-config finds no leasehold 0.1 that is as new as this crate: install it, set PKG_CONFIG_PATH, or unset LEASEHOLD_NO_BUNDLED"
                }
            });
        }
        compile();
    }
}

fn has(feature: &str) -> bool {
    env::var_os(format!("CARGO_FEATURE_{feature}")).is_some()
}

/// Cargo fails the build for these lines. After another exit status than 0, it would bury them under all other output of this script.
fn fail(sentence: &str) -> ! {
    for line in sentence.lines().filter(|line| !line.is_empty()) {
        println!("cargo::error={line}");
    }
    exit(0)
}

/// Before 1.0, each minor version may change what the functions take.
fn find_installed() -> bool {
    pkg_config::Config::new().range_version(env!("CARGO_PKG_VERSION").."0.2.0").probe("leasehold").is_ok()
}

fn compile() {
    let package = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap());
    let root = package.join("c");
    let mut build = cc::Build::new();
    check_compiler(&build);
    build.std("gnu23").flag("-fvisibility=hidden").flag("-fno-strict-aliasing").warnings(false);
    let mut objects = Vec::new();
    if has("VENDORED") {
        // The build script of curl-sys has compiled libcurl, and links it.
        let curl =
            env::var_os("DEP_CURL_INCLUDE").unwrap_or_else(|| fail("curl-sys does not say where its headers are"));
        let vendor = ["jansson", "libyaml"].map(|name| package.join("vendor").join(name));
        build.includes(&vendor).include(curl);
        objects.extend(vendored(&build, &vendor));
    } else {
        build.includes(NEEDED.iter().flat_map(|(name, version, package)| {
            let found = pkg_config::Config::new().atleast_version(version).cargo_metadata(false).probe(name);
            found
                .unwrap_or_else(|error| {
                    fail(&format!(
                        "the C library needs {name} {version} or newer: install it with pkg-config (Debian: {package} pkg-config), or use the \
                         feature `vendored`, which compiles it\n{error}"
                    ))
                })
                .include_paths
        }));
    }
    build
        .includes([root.join("src"), root.join("include")])
        .define("_GNU_SOURCE", None)
        .define("LEASEHOLD_VERSION_STRING", Some(concat!("\"", env!("CARGO_PKG_VERSION"), "\"")))
        .flag("-fstack-protector-strong");
    if has("TESTING") {
        objects.extend(test_double(&build, &root));
    }
    objects.extend(build.files(sources(&root, MODULES)).compile_intermediates());
    cc::Build::new().object(one_object(&build, &objects)).compile("leasehold");
    if !has("VENDORED") {
        // Behind the static library, which needs them.
        for (name, version, _) in NEEDED {
            pkg_config::Config::new().atleast_version(version).probe(name).expect("found before");
        }
    }
    println!("cargo::metadata=include={}", root.join("include").display());
}

/// Requires the versions that CMakeLists.txt does. Some older compilers accept -std=gnu23, but have only a part of C23.
fn check_compiler(build: &cc::Build) {
    let probe = PathBuf::from(env::var_os("OUT_DIR").unwrap()).join("compiler.c");
    std::fs::write(&probe, "#if __GNUC__ < 16 && __clang_major__ < 22\n#error\n#endif\n").unwrap();
    let compiler = build.get_compiler();
    let name = compiler.path().display();
    match compiler.to_command().arg("-E").arg(probe).output() {
        Ok(output) if output.status.success() => (),
        Ok(output) if String::from_utf8_lossy(&output.stderr).contains("compiler.c") => {
            fail(&format!("the C library needs GCC 16 or Clang 22, but {name} is older: set CC to one of them"))
        }
        Ok(output) => fail(&format!("{name} fails: check CC and CFLAGS\n{}", String::from_utf8_lossy(&output.stderr))),
        Err(error) => fail(&format!("cannot run {name}: {error}; install GCC 16 or Clang 22, or set CC")),
    }
}

/// Jansson and libyaml.
fn vendored(build: &cc::Build, folders: &[PathBuf]) -> Vec<PathBuf> {
    let mut build = build.clone();
    build.define("HAVE_CONFIG_H", "1").define("_GNU_SOURCE", None);
    build.files(folders.iter().flat_map(|folder| c_files(folder))).compile_intermediates()
}

fn test_double(build: &cc::Build, root: &Path) -> Vec<PathBuf> {
    let mut build = build.clone();
    for name in HOST_FUNCTIONS.split(' ') {
        build.define(&format!("leasehold_service_{name}"), &*format!("leasehold_testing_service_{name}"));
    }
    // The library refuses to run in a program with this name, because usually both libraries have the same functions.
    build.define("leasehold_testing_share", "leasehold_testing_service_share");
    // run.c is compiled twice, so its objects need two folders.
    build.out_dir(PathBuf::from(env::var_os("OUT_DIR").unwrap()).join("testing"));
    build.files(sources(root, TESTING_MODULES)).file(root.join("src/library/run.c")).compile_intermediates()
}

fn sources(root: &Path, modules: &str) -> Vec<PathBuf> {
    modules.split(' ').flat_map(|module| c_files(&root.join("src").join(module))).collect()
}

fn c_files(folder: &Path) -> Vec<PathBuf> {
    let entries = folder.read_dir().unwrap_or_else(|error| fail(&format!("cannot read {}: {error}", folder.display())));
    let mut files: Vec<_> = entries.map(|entry| entry.unwrap().path()).collect();
    files.retain(|path| path.extension().is_some_and(|end| end == "c") && !path.ends_with(LEFT_OUT));
    files.sort();
    files
}

/// Links all objects into one, and makes every name local that is not public, so that none conflicts with a name of another C library in the
/// same program.
fn one_object(build: &cc::Build, objects: &[PathBuf]) -> PathBuf {
    let whole = PathBuf::from(env::var_os("OUT_DIR").unwrap()).join("leasehold-whole.o");
    run(build.get_compiler().to_command().args(["-r", "-nostdlib", "-o"]).arg(&whole).args(objects));
    run(Command::new(objcopy(build)).arg("--localize-hidden").arg(&whole));
    whole
}

/// The objcopy that belongs to the archiver: aarch64-linux-gnu-objcopy for aarch64-linux-gnu-ar.
fn objcopy(build: &cc::Build) -> PathBuf {
    if let Some(given) = env::var_os("OBJCOPY") {
        return given.into();
    }
    let archiver = PathBuf::from(build.get_archiver().get_program());
    let prefix = archiver.file_name().and_then(|name| name.to_str()).and_then(|name| name.strip_suffix("ar"));
    archiver.with_file_name(format!("{}objcopy", prefix.unwrap_or_default().trim_end_matches("gcc-")))
}

fn run(command: &mut Command) {
    match command.status() {
        Ok(status) if status.success() => (),
        Ok(status) => fail(&format!("{command:?} ended with {status}")),
        Err(error) => fail(&format!("cannot run {command:?}: {error}; install binutils, or set OBJCOPY")),
    }
}
