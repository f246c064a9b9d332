"""Checks the files of the installed packages. This also works for targets that cannot run here."""

import base64
import csv
import hashlib
import re
import zipfile
from pathlib import Path
from typing import Literal

import lief

from tools.release.project import OUTPUT, VERSION
from tools.release.targets import OLDEST_GLIBC, OLDEST_MACOS, Target

Kind = Literal["command", "library", "extension", "addon"]

# The libraries that every installation of a system has.
SYSTEM_LIBRARIES = {
    "glibc": r"(libc|libm)\.so\.6|libdl\.so\.2|libpthread\.so\.0|ld-linux-[\w-]+\.so\.\d",
    "musl": r"libc\.so",
    "macos": r"/usr/lib/lib(System\.B|iconv\.2|charset\.1)\.dylib",
    "windows": r"(api-ms-win-[\w-]+|advapi32|bcryptprimitives|kernel32|ntdll|userenv|ws2_32)\.dll",
}
ENTRY_POINTS = {"extension": "PyInit__native", "addon": "napi_register_module_v1"}


def numbers(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


def binary(path: Path, target: Target, kind: Kind) -> set[str]:
    """Check a compiled file, and return the names that it exports."""
    read = {"macos": mach_o, "windows": portable_executable}.get(target.system, elf)
    needed, exported = read(path, target, kind)
    if target.system == "windows" and kind == "extension":
        needed.remove("python3.dll")
    if target.system == "glibc" and kind == "extension":
        # The tag `manylinux` promises this library. member.py checks that the extension uses it.
        needed.remove("libgcc_s.so.1")
    foreign = [name for name in needed if not re.fullmatch(SYSTEM_LIBRARIES[target.system], name)]
    assert not foreign, f"{path} needs {foreign}"
    assert kind not in ENTRY_POINTS or ENTRY_POINTS[kind] in exported, f"{path} has no entry point"
    return exported


def elf(path: Path, target: Target, kind: Kind) -> tuple[list[str], set[str]]:
    file = lief.ELF.parse(path)
    assert file, f"{path} is not an ELF file"
    assert file.header.machine_type.name == target.cpu.upper(), path
    versions = {
        str(version.name)
        for library in file.symbols_version_requirement
        for version in library.get_auxiliary_symbols()
    }
    assert bool(versions) == (target.system == "glibc"), f"{path} needs {versions}"
    for version in versions:
        assert numbers(version.removeprefix("GLIBC_")) <= numbers(OLDEST_GLIBC), (path, version)
    if kind == "library":
        names = [
            e.name for e in file.dynamic_entries if isinstance(e, lief.ELF.DynamicSharedObject)
        ]
        assert names == ["libplasmid.so.0.1"], f"{path} has the SONAME {names}"
    exported = {str(symbol.name) for symbol in file.dynamic_symbols if symbol.exported}
    return [str(name) for name in file.libraries], exported


def mach_o(path: Path, target: Target, kind: Kind) -> tuple[list[str], set[str]]:
    file = lief.parse(path)
    assert isinstance(file, lief.MachO.Binary), f"{path} is not a Mach-O file"
    assert file.header.cpu_type.name == {"aarch64": "ARM64"}.get(target.cpu, "X86_64"), path
    assert file.build_version, f"{path} names no version of macOS"
    assert list(file.build_version.minos[:2]) == numbers(OLDEST_MACOS), path
    assert file.has_code_signature or target.cpu != "aarch64", f"ARM64 refuses the unsigned {path}"
    own = [one.name for one in file.libraries if one.command.name == "ID_DYLIB"]
    if kind == "library":
        assert own == ["@rpath/libplasmid.0.1.dylib"], f"{path} has the install name {own}"
    # Only Python's functions are left for the program that loads the file.
    unbound = {
        binding.symbol.name
        for binding in file.bindings
        if binding.library_ordinal < 0 and binding.symbol
    }
    assert bool(unbound) == (kind == "extension"), f"{path} leaves {unbound} undefined"
    assert all(re.match("__?Py", str(name)) for name in unbound), f"{path} leaves {unbound}"
    exported = {str(symbol.name).removeprefix("_") for symbol in file.exported_symbols}
    return [one.name for one in file.libraries if one.name not in own], exported


def portable_executable(path: Path, target: Target, kind: Kind) -> tuple[list[str], set[str]]:
    file = lief.PE.parse(path)
    assert file, f"{path} is not a PE file"
    assert file.header.machine.name == "AMD64", path
    is_dll = file.header.has_characteristic(lief.PE.Header.CHARACTERISTICS.DLL)
    assert is_dll == (kind != "command"), path
    exported = {str(function.name) for function in file.exported_functions}
    return [str(name).lower() for name in file.libraries], exported


def licences(directory: Path, *parts: str) -> None:
    text = (directory / "LICENSE-third-party.txt").read_text()
    for part in ("For Zstandard software", "\nhashbrown ", "\nxxhash-rust ", "libunwind", *parts):
        assert part in text, f"{directory} lacks the licence of {part.strip()}"
    assert "Rust Standard Library" in (directory / "LICENSE-rust-std.html").read_text()
    own = directory / ("copyright" if (directory / "copyright").exists() else "LICENSE")
    assert "MIT License" in own.read_text()


def archive(prefix: Path, target: Target) -> None:
    binary(prefix / "bin" / target.command, target, "command")
    library = prefix / ("bin" if target.system == "windows" else "lib") / target.library("plasmid")
    exported = binary(library, target, "library")
    header = re.sub(r"(?s)/\*.*?\*/", "", (prefix / "include/plasmid.h").read_text())
    declared = set(re.findall(r"\b(plasmid_\w+)\(", header))
    assert len(declared) > 50
    assert exported == declared, f"{library} and its header differ in {exported ^ declared}"
    assert (prefix / "include/plasmid.hpp").exists()
    if target.system in ("glibc", "musl"):
        # Without these tables, a panic would end the process.
        assert b".rela.eh_frame\0" in (prefix / "lib/libplasmid.a").read_bytes()
    for name in ("pkgconfig/plasmid.pc", "cmake/plasmid/plasmidConfig.cmake"):
        text = (prefix / "lib" / name).read_text()
        assert prefix.name not in text, f"{name} is not relocatable"
        assert not re.search("@[A-Z_]+@", text), f"{name} has a placeholder"
    licences(prefix / "share/doc/plasmid", "\nclap ")


def wheel(site: Path, target: Target) -> None:
    extension = "_native.pyd" if target.system == "windows" else "_native.abi3.so"
    binary(site / "plasmid" / extension, target, "extension")
    binary(site / "bin" / target.command, target, "command")
    assert (site / "plasmid/py.typed").exists()
    info, tag = f"plasmid-{VERSION}.dist-info", f"cp311-abi3-{target.wheel_tag}"
    licences(site / info / "licenses", "\npyo3 ", "\nclap ")
    with zipfile.ZipFile(OUTPUT / f"plasmid-{VERSION}-{tag}.whl") as file:
        assert f"Tag: {tag}" in file.read(f"{info}/WHEEL").decode().splitlines()
        rows = list(csv.reader(file.read(f"{info}/RECORD").decode().splitlines()))
        assert [name for name, _, _ in rows] == file.namelist()
        for name, digest, _ in rows[:-1]:
            found = base64.urlsafe_b64decode(digest.removeprefix("sha256=") + "=")
            assert found == hashlib.sha256(file.read(name)).digest(), name


def npm(package: Path, targets: list[Target]) -> None:
    for target in targets:
        binary(package / f"prebuilt/{target.node_name}.node", target, "addon")
    assert (package / "dist/plasmid.wasm").read_bytes().startswith(b"\0asm")
    assert (package / "types/index.d.ts").exists()
    assert (package / "prebuilt/msgpack.cjs").exists()
    licences(package, "\nnapi ", "\nreadable-stream ", "\nfzstd ")


def checksums() -> None:
    """Check SHA256SUMS, and print the size of each package."""
    lines = (OUTPUT / "SHA256SUMS").read_text().splitlines()
    sums = {name: digest for digest, name in map(str.split, lines)}
    assert {*sums, "SHA256SUMS"} == {path.name for path in OUTPUT.iterdir()}
    for name, digest in sums.items():
        data = (OUTPUT / name).read_bytes()
        assert hashlib.sha256(data).hexdigest() == digest, name
        print(f"{len(data) / 1e6:8.2f} MB  {name}")
    print("ok: SHA256SUMS lists exactly these files")
