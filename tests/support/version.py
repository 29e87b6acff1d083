"""The version of these sources, such as "0.1.1"."""
import pathlib
import re

VERSION: str = re.findall(r"project\(leasehold VERSION (\S+)", (pathlib.Path(__file__).resolve().parents[2] / "CMakeLists.txt").read_text())[0]
