"""The build backend for pip: maturin, with the command `plasmid` added to the wheel.

maturin puts either an extension or a program into a wheel. A Python script that calls the extension
would need longer to start than the native command needs to finish. The sdist is our own too,
because maturin includes the sources of the command only in a git checkout.
"""

import base64
import hashlib
import io
import json
import re
import stat
import subprocess
import tarfile
import tempfile
import zipfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import maturin  # type: ignore[import-untyped]
from maturin import (
    build_editable,
    get_requires_for_build_editable,
    get_requires_for_build_sdist,
    get_requires_for_build_wheel,
    prepare_metadata_for_build_editable,
    prepare_metadata_for_build_wheel,
)

__all__ = [
    "build_editable",
    "build_sdist",
    "build_wheel",
    "get_requires_for_build_editable",
    "get_requires_for_build_sdist",
    "get_requires_for_build_wheel",
    "prepare_metadata_for_build_editable",
    "prepare_metadata_for_build_wheel",
]

SHARED_OPTIONS = ("--profile", "--target", "--target-dir")

SDIST_CRATES = ["core", "plasmid", "cli", "python"]
SDIST_FILES = [
    ".cargo/config.toml",
    "Cargo.toml",
    "Cargo.lock",
    "LICENSE",
    "README.md",
    "pyproject.toml",
]


def build_sdist(sdist_directory: str, config_settings: Mapping[str, Any] | None = None) -> str:
    """Build the sdist, and return its name."""
    with tempfile.TemporaryDirectory() as directory:
        info: str = prepare_metadata_for_build_wheel(directory, config_settings)
        metadata = Path(directory, info, "METADATA").read_bytes()
    files = {path.as_posix(): path.read_bytes() for path in sdist_paths()} | {"PKG-INFO": metadata}
    # Cargo refuses a workspace whose members or default members are missing.
    members = f"members = {json.dumps(SDIST_CRATES)}".encode()
    files["Cargo.toml"] = re.sub(rb"(?s)\bmembers = \[.*?\]", members, files["Cargo.toml"])

    name = info.removesuffix(".dist-info")
    newest = max(int(path.stat().st_mtime) for path in sdist_paths())
    with tarfile.open(Path(sdist_directory, f"{name}.tar.gz"), "w:gz") as archive:
        for path, data in files.items():
            entry = tarfile.TarInfo(f"{name}/{path}")
            entry.size, entry.mtime = len(data), newest
            archive.addfile(entry, io.BytesIO(data))
    return f"{name}.tar.gz"


def sdist_paths() -> list[Path]:
    """Return the source files, without hidden files and the outputs of a development build."""

    def is_source(path: Path) -> bool:
        is_cache = any(part.startswith((".", "__pycache__")) for part in path.parts)
        return path.is_file() and not is_cache and path.suffix not in (".so", ".pyd", ".pdb")

    paths = [path for crate in SDIST_CRATES for path in sorted(Path(crate).rglob("*"))]
    return [*map(Path, SDIST_FILES), *filter(is_source, paths)]


def build_wheel(
    wheel_directory: str,
    config_settings: Mapping[str, Any] | None = None,
    metadata_directory: str | None = None,
) -> str:
    """Build the wheel, and return its name."""
    # The command comes first, so that its many dependencies compile beside the library.
    command = build_command(maturin.get_maturin_pep517_args(config_settings))
    name: str = maturin.build_wheel(wheel_directory, config_settings, metadata_directory)
    add_script(Path(wheel_directory, name), command)
    return name


def build_command(maturin_arguments: list[str]) -> Path:
    """Compile the command for the same target and with the same profile as the extension."""
    words = [word for argument in maturin_arguments for word in argument.split("=", 1)]
    options = {"--profile": "release"}
    options |= {word: words[at + 1] for at, word in enumerate(words) if word in SHARED_OPTIONS}
    cargo = ["cargo", "build", "-p", "plasmid-cli", "--message-format=json-render-diagnostics"]
    cargo += [f"{option}={value}" for option, value in options.items()]
    # This environment has the toolchain that maturin downloads on a machine without Rust.
    environment = maturin._get_env()
    run = subprocess.run(cargo, env=environment, stdout=subprocess.PIPE, check=True)  # noqa: S603
    programs = [json.loads(line).get("executable") for line in run.stdout.splitlines()]
    return Path(next(program for program in programs if program))


def add_script(wheel: Path, program: Path) -> None:
    """Add a program to a wheel, so that pip installs it beside `python`."""
    with zipfile.ZipFile(wheel) as archive:
        files = [(info, archive.read(info)) for info in archive.infolist()]
    ((record, lines),) = [file for file in files if file[0].filename.endswith(".dist-info/RECORD")]
    files.remove((record, lines))

    name = record.filename.replace(".dist-info/RECORD", f".data/scripts/{program.name}")
    script, contents = zipfile.ZipInfo(name, record.date_time), program.read_bytes()
    script.external_attr = (stat.S_IFREG | 0o755) << 16
    digest = base64.urlsafe_b64encode(hashlib.sha256(contents).digest()).decode().rstrip("=")
    line = f"{name},sha256={digest},{len(contents)}\n".encode()
    with zipfile.ZipFile(wheel, "w") as archive:
        for info, data in [(script, contents), *files, (record, line + lines)]:
            archive.writestr(info, data, zipfile.ZIP_DEFLATED)
