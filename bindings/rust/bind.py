#!/usr/bin/env python3
"""Writes the raw Rust bindings from the headers of the library: leasehold-sys/src/bound/*.rs, one file for each part of leasehold.h, and one for
testing.h.

    bind.py            writes the files
    bind.py --check    exits with 1 if they differ from the headers

The comments of the headers become the documentation. Run it after each change of a C header.
"""
import pathlib
import re
import sys
from collections.abc import Iterator

HERE = pathlib.Path(__file__).resolve().parent
HEADERS = HERE.parents[1] / "include" / "leasehold"
BOUND = HERE / "leasehold-sys" / "src" / "bound"

COMMENT = r"/\*(?:(?!\*/).)*\*/"
PLAIN = {"int": "c_int", "bool": "bool", "char": "c_char", "void": "c_void", "size_t": "usize", "uint32_t": "u32", "uint64_t": "u64", "int64_t": "i64"}
HEAD = "// Written by bind.py from {header}. Change the header, and run bind.py.\n"


def doc(comment: str, indent: str = "") -> str:
    """A C comment as a Rust one. Markdown would take some of its characters for markup, and indented code for a test."""
    lines = [re.sub(r"^ *\* ?", "", line).rstrip() for line in comment.strip()[2:-2].strip().split("\n")]
    out = []
    for line in lines:
        parts = re.split(r"(`[^`]*`)", line)
        out.append("".join(p if p.startswith("`") else re.sub(r"([\\*<>\[\]])", r"\\\1", p) for p in parts))
    return "".join(f"{indent}/// {line}".rstrip() + "\n" for line in out)


def rust_type(text: str) -> str:
    """`const char *` as `*const c_char`, and so on: the innermost type first, then each pointer."""
    words = re.findall(r"\w+|\*", text)
    const = "const" in words
    names = [word for word in words if word not in ("const", "struct", "*")]
    if len(names) != 1:
        raise SystemExit(f"bind.py: cannot read the type {text!r}; teach rust_type()")
    result = PLAIN.get(names[0], names[0])
    # A const belongs to the type that the first pointer points to. No function of the headers has a const pointer.
    for _ in range(words.count("*")):
        result, const = f"*{'const' if const else 'mut'} {result}", False
    return result


def parameter(text: str) -> str:
    if callback := re.fullmatch(r"int \(\*(\w+)\)\((.*)\)", text):
        return f"{callback[1]}: Option<unsafe extern \"C\" fn({parameters(callback[2])}) -> c_int>"
    match = re.fullmatch(r"(.*?)(\w+)", text)
    if not match:
        raise SystemExit(f"bind.py: cannot read the parameter {text!r}; teach parameter()")
    kind, name = match[1].strip(), {"fn": "callback"}.get(match[2], match[2])  # fn is a word of Rust
    # A function type is passed as a pointer, which may be NULL.
    if re.fullmatch(r"leasehold_\w+_fn \*", kind):
        return f"{name}: Option<{kind[:-2]}>"
    return f"{name}: {rust_type(kind)}"


def parameters(text: str) -> str:
    # No comma of an inner list separates parameters.
    parts = [part.strip() for part in re.split(r",(?![^()]*\))", text)]
    return "" if parts == ["void"] else ", ".join(map(parameter, parts))


def function(declaration: str) -> str:
    match = re.fullmatch(r"LEASEHOLD_EXPORT (.*?)(leasehold_\w+)\((.*)\);", " ".join(declaration.split()))
    if not match:
        raise SystemExit(f"bind.py: cannot read {declaration!r}; teach function()")
    returns = match[1].strip()
    return f"    pub fn {match[2]}({parameters(match[3])})" + (";\n" if returns == "void" else f" -> {rust_type(returns)};\n")


def constants(body: str) -> str:
    out, value, about = "", 0, ""
    for match in re.finditer(rf"({COMMENT})|(\w+)(?:\s*=\s*(-?\d+))?\s*(,?)[ ]*({COMMENT})?", body, re.S):
        before, name, given, _, behind = match.groups()
        if before:
            about = doc(before)
            continue
        value = int(given) if given else value
        comment = doc(behind) if behind else about or f"/// See `{name.rsplit('_', 1)[0]}_*`.\n"
        out += f"{comment}pub const {name}: c_int = {value};\n"
        value, about = value + 1, ""
    return out


def structure(name: str, body: str) -> str:
    out = f"#[repr(C)]\n#[derive(Clone, Copy, Debug)]\npub struct {name} {{\n"
    above = ""
    for match in re.finditer(rf"^\s*(?:({COMMENT})|([\w ]+?)(\w+)(?:\[([^\]]+)\])?;[ ]*({COMMENT})?)", body, re.S | re.M):
        before, kind, field, length, behind = match.groups()
        if before:
            above = doc(before, "    ")
            continue
        inner = rust_type(kind)
        if length:
            words = re.sub(r"\b(LEASEHOLD_\w+)", r"\1 as usize", length)
            inner = f"[{inner}; {words}]"
        about = above or (doc(behind, "    ") if behind else f"    /// The field `{field}` of the C struct.\n")
        out, above = f"{out}{about}    pub {field}: {inner},\n", ""
    return out + "}\n"


def items(text: str) -> Iterator[tuple[str, str]]:
    """(kind, Rust) of each declaration in its order; functions belong into one extern block."""
    about = ""
    pattern = re.compile(
        rf"(?P<comment>{COMMENT})\n|(?P<function>LEASEHOLD_EXPORT [^;]*;)(?:[ ]*(?P<note>{COMMENT}))?|enum \{{(?P<enum>.*?)\n?\}};|struct (?P<struct>\w+) \{{\n(?P<body>.*?)\n\}};"
        r"|typedef struct \w+ (?P<opaque>\w+);|typedef void (?P<callback>\w+)\((?P<takes>[^;]*)\);|#define (?P<define>LEASEHOLD_FOREVER) UINT64_MAX", re.S)
    for match in pattern.finditer(text):
        if match["comment"]:
            about = doc(match["comment"])
        elif match["function"]:
            note = doc(match["note"], "    ") if match["note"] else ""
            yield "function", re.sub("^", "    ", about, flags=re.M).rstrip(" ") + ("    ///\n" if about and note else "") + note + function(match["function"])
        elif match["enum"] is not None:
            yield "item", constants(match["enum"])
        elif match["struct"]:
            yield "item", about + structure(match["struct"], match["body"])
        elif match["opaque"]:
            yield "item", f"{about}#[repr(C)]\n#[derive(Debug)]\npub struct {match['opaque']} {{\n    _private: [u8; 0],\n    _marker: PhantomData<(*mut u8, PhantomPinned)>,\n}}\n"
        elif match["callback"]:
            yield "item", f"{about}pub type {match['callback']} = unsafe extern \"C\" fn({parameters(' '.join(match['takes'].split()))});\n"
        else:
            yield "item", f"{about}pub const {match['define']}: u64 = u64::MAX;\n"


def file_of(header: str, text: str) -> str:
    found = list(items(text))
    body = "\n".join(rust for kind, rust in found if kind == "item")
    functions = "\n".join(rust for kind, rust in found if kind == "function")
    if functions:
        body += ("\n" if body else "") + f'unsafe extern "C" {{\n{functions}}}\n'
    uses = [f"use std::ffi::{{{', '.join(names)}}};\n" if len(names) > 1 else f"use std::ffi::{names[0]};\n"
            for names in [[n for n in ("c_char", "c_int", "c_void") if re.search(rf"\b{n}\b", body)]] if names]
    uses += ["use std::marker::{PhantomData, PhantomPinned};\n"] if "PhantomData" in body else []
    types = sorted({name for name in re.findall(r"\bleasehold_\w+\b", re.sub(r"//[^\n]*|pub (?:fn|struct|type) \w+", "", body))
                    if f"pub struct {name} " not in body and f"pub type {name} " not in body})
    uses += [f"\nuse super::{{{', '.join(types)}}};\n" if len(types) > 1 else f"\nuse super::{types[0]};\n"] if types else []
    return HEAD.format(header=header) + "\n" + "".join(uses).lstrip("\n") + ("\n" if uses else "") + body


def read(name: str) -> str:
    """A header without its preprocessor lines. Of its macros, only LEASEHOLD_FOREVER is for programs in Rust."""
    lines = (HEADERS / name).read_text().split("\n")
    return "\n".join(line for line in lines if not line.startswith("#") or "LEASEHOLD_FOREVER" in line)


def files() -> dict[str, str]:
    errors, main = read("errors.h"), read("leasehold.h")
    parts = re.split(r"/\* -+ ([\w ]+?) -+ \*/\n", main)
    names = ["types", *(name.removeprefix("the ") for name in parts[1::2])]
    out = {"errors": file_of("errors.h", errors)}
    for name, text in zip(names, [parts[0], *parts[2::2]]):
        out[name] = file_of("leasehold.h", text)
    share = "    pub fn leasehold_testing_share("  # build.rs gives it another name
    out["testing"] = file_of("testing.h", read("testing.h")).replace(share, f'    #[link_name = "leasehold_testing_service_share"]\n{share}')
    listed = [(name, '#[cfg(feature = "testing")]\n' if name == "testing" else "") for name in sorted(out)]
    out["mod"] = (HEAD.format(header="the headers") + "\n" + "".join(f"{only}mod {name};\n" for name, only in listed) + "\n"
                  + "".join(f"{only}pub use {name}::*;\n" for name, only in listed))
    return out


def main() -> None:
    wrong = []
    for name, text in files().items():
        path = BOUND / f"{name}.rs"
        if "--check" not in sys.argv:
            path.parent.mkdir(exist_ok=True)
            path.write_text(text)
        elif not path.exists() or path.read_text() != text:
            wrong.append(str(path))
    if wrong:
        sys.exit(f"bind.py: {', '.join(wrong)} differ from the headers: run {pathlib.Path(__file__).name}")


if __name__ == "__main__":
    main()
