"""Collects the licences of everything that is compiled or bundled into a package."""

import functools
import importlib.metadata
import json
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from .project import ROOT, run
from .targets import Target

LICENCE_FILES = ("LICENSE", "LICENCE", "COPYING", "COPYRIGHT", "NOTICE", "UNLICENSE")

# The start-up code and the run-time libraries that Zig links in, and their files in its package.
ZIG_RUNTIME = {"Zig's compiler_rt": "LICENSE", "LLVM's libunwind": "lib/libunwind/LICENSE.TXT"}
C_RUNTIME = {
    "glibc": {"The start-up code of glibc": "lib/libc/glibc/LICENSES"},
    "musl": {"The start-up code of musl": "lib/libc/musl/COPYRIGHT"},
    "windows": {"The run-time library of MinGW-w64": "lib/libc/mingw/COPYING"},
}

Notice = tuple[str, str]  # the name of a part, and the text of one of its licences


def files(
    crates: list[str], targets: list[Target], *, with_browser_module: bool = False
) -> dict[str, bytes]:
    """Return the licence files for a package that contains these crates of the workspace."""
    triples = [target.triple for target in targets]
    notices = list(of_runtimes(targets))
    if with_browser_module:
        triples.append("wasm32-unknown-unknown")
        notices.append(of_bundled_javascript())
    return {
        "LICENSE": (ROOT / "LICENSE").read_bytes(),
        "LICENSE-third-party.txt": join([*of_crates(crates, triples), *notices]).encode(),
        "LICENSE-rust-std.html": (rust_documents() / "COPYRIGHT-library.html").read_bytes(),
    }


def write(contents: dict[str, bytes], directory: Path) -> None:
    """Write the result of `files` into a directory."""
    directory.mkdir(parents=True, exist_ok=True)
    for name, data in contents.items():
        (directory / name).write_bytes(data)


def join(notices: Iterable[Notice]) -> str:
    """Print each text once, below the names of all parts that have it."""
    parts: dict[str, set[str]] = defaultdict(set)
    for name, text in notices:
        parts[text.strip()].add(name)
    rule = "=" * 80
    sections = ["\n".join([rule, *sorted(names), rule, "", text]) for text, names in parts.items()]
    return "\n\n".join(["plasmid contains the following software.", *sections]) + "\n"


def of_crates(crates: list[str], triples: list[str]) -> Iterator[Notice]:
    """Yield the licences of the dependencies. Macros and build scripts ship no code."""
    options = [f"--package={crate}" for crate in crates] + [f"--target={t}" for t in triples]
    tree = run(
        "cargo", "tree", "--locked", "--edges=normal,no-proc-macro", "--prefix=none", *options
    )
    used = {tuple(line.split()[:2]) for line in tree.splitlines()}
    for package in packages():
        if package["source"] and (package["name"], f"v{package['version']}") in used:
            yield from of_crate(package)


def of_crate(package: dict[str, Any]) -> Iterator[Notice]:
    """Yield the licences of one crate from `cargo metadata`."""
    name = f"{package['name']} {package['version']} ({package['license']})"
    directory = Path(package["manifest_path"]).parent
    found = [
        path
        for path in sorted([*directory.iterdir(), *directory.glob("LICENSES/*")])
        if path.is_file() and str(path.relative_to(directory)).upper().startswith(LICENCE_FILES)
    ]
    for path in found:
        yield name, path.read_text(encoding="utf-8")
    if package["name"] == "zstd-sys":
        yield "Zstandard", (directory / "zstd/LICENSE").read_text(encoding="utf-8")
    if not found:
        standard = rust_documents() / "licenses" / f"{package['license']}.txt"
        if not standard.exists():
            raise SystemExit(f"The crate {name} has no licence file, and its licence is not known")
        authors = ", ".join(package["authors"])
        yield name, f"Authors: {authors}\n\n{standard.read_text(encoding='utf-8')}"


def of_runtimes(targets: list[Target]) -> Iterator[Notice]:
    """Yield the licences of the code that the linker adds."""
    zig = Path(str(importlib.metadata.distribution("ziglang").locate_file("ziglang")))
    for target in targets:
        for name, path in (ZIG_RUNTIME | C_RUNTIME.get(target.system, {})).items():
            yield name, (zig / path).read_text(encoding="utf-8")


def of_bundled_javascript() -> Notice:
    """Return the licences that js/browser/build.js has appended to the browser module."""
    module = (ROOT / "js/dist/plasmid.js").read_text(encoding="utf-8")
    comment = module[module.rindex("/*! Licences") :]
    return "The browser module", comment.removeprefix("/*! Licences").rstrip().removesuffix("*/")


@functools.cache
def packages() -> list[dict[str, Any]]:
    """Return all crates in Cargo.lock."""
    metadata = json.loads(run("cargo", "metadata", "--locked", "--format-version=1"))
    return list(metadata["packages"])


@functools.cache
def rust_documents() -> Path:
    """Return the directory with the licences of the Rust toolchain."""
    return Path(run("rustc", "--print=sysroot").strip(), "share/doc/rust")
