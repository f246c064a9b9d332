"""Builds the wheels from compiled files, and the sdist."""

import base64
import functools
import hashlib
import stat
import sys
import zipfile
from pathlib import Path

from . import licences
from .project import OUTPUT, ROOT, VERSION, WORK, empty_directory, run
from .targets import Target

SOURCES = ROOT / "python/python"
INFO = f"plasmid-{VERSION}.dist-info"


def wheel(target: Target, compiled: Path) -> None:
    """Build one wheel. maturin would compile the extension again, apart from the command."""
    tag = f"cp311-abi3-{target.wheel_tag}"
    extension = "_native.pyd" if target.system == "windows" else "_native.abi3.so"
    programs = {
        f"plasmid/{extension}": compiled / target.library("_native"),
        f"plasmid-{VERSION}.data/scripts/{target.command}": compiled / target.command,
    }
    modules = {
        path.relative_to(SOURCES).as_posix(): path
        for path in sorted((SOURCES / "plasmid").rglob("*"))
        if path.suffix in (".py", ".pyi", ".typed")
    }
    files = {name: path.read_bytes() for name, path in (modules | programs).items()}

    notices = licences.files(["plasmid-python", "plasmid-cli"], [target])
    files |= {f"{INFO}/licenses/{name}": data for name, data in notices.items()}
    files[f"{INFO}/METADATA"] = metadata(list(notices)).encode()
    files[f"{INFO}/WHEEL"] = (
        f"Wheel-Version: 1.0\nGenerator: plasmid\nRoot-Is-Purelib: false\nTag: {tag}\n".encode()
    )
    files[f"{INFO}/RECORD"] = record(files).encode()

    with zipfile.ZipFile(OUTPUT / f"plasmid-{VERSION}-{tag}.whl", "w") as archive:
        for name, data in files.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (stat.S_IFREG | (0o755 if name in programs else 0o644)) << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED)


def record(files: dict[str, bytes]) -> str:
    """Return the list of a wheel's files, with their hashes."""
    lines = []
    for name, data in files.items():
        digest = base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip("=")
        lines.append(f"{name},sha256={digest},{len(data)}\n")
    return "".join([*lines, f"{INFO}/RECORD,,\n"])


def metadata(licence_files: list[str]) -> str:
    """Return maturin's metadata, with other licence files."""
    head, description = maturin_metadata().split("\n\n", 1)
    fields = [line for line in head.splitlines() if not line.startswith("License-File:")]
    fields += [f"License-File: {name}" for name in licence_files]
    return "\n".join([*fields, "", description])


@functools.cache
def maturin_metadata() -> str:
    """Return the metadata that maturin derives from pyproject.toml."""
    directory = empty_directory(WORK / "metadata")
    options = ["--metadata-directory", str(directory), "--interpreter", sys.executable]
    run("maturin", "pep517", "write-dist-info", *options)
    return (directory / INFO / "METADATA").read_text(encoding="utf-8")


def sdist() -> None:
    """Build the sdist with the backend that pip uses."""
    call = "import sys, plasmid_backend; plasmid_backend.build_sdist(sys.argv[1])"
    run(sys.executable, "-c", call, OUTPUT, env={"PYTHONPATH": str(ROOT / "python/backend")})
