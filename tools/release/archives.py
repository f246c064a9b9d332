"""Packs what `make install` installs: as an archive for each target, and as Debian packages."""

import shlex
import shutil
import tarfile
from pathlib import Path

from . import licences
from .project import OUTPUT, VERSION, WORK, ZIG, empty_directory, llvm_tool, run
from .targets import Target

CRATES = ["plasmid-ffi", "plasmid-cli"]


def make(goal: str, target: Target, compiled: Path, *variables: str) -> None:
    """Run a rule of ffi/install.mk on compiled files."""
    where = [f"TARGET={target.triple}", f"PLASMID_BUILD={compiled}"]
    run("make", "-s", "-f", "ffi/install.mk", goal, *where, *variables)


def cross_tools() -> list[str]:
    """Return the variables that replace the tools which work for one processor only."""
    return [
        f"LD={shlex.join(llvm_tool('rust-lld'))} -flavor gnu",
        f"OBJCOPY={shlex.join(llvm_tool('rust-objcopy'))}",
        f"AR={shlex.join(ZIG)} ar",
        f"DLLTOOL={shlex.join(ZIG)} dlltool -m i386:x86-64",
    ]


def archive(target: Target, compiled: Path) -> None:
    """Build the archive of a target. Its one directory can be moved anywhere."""
    name = f"plasmid-{VERSION}-{target.triple}"
    stage = empty_directory(WORK / "archive")
    make("archive", target, compiled, *cross_tools())
    directories = [f"{kind}DIR=/{name}/{kind.lower()}" for kind in ("BIN", "LIB", "INCLUDE")]
    make("install", target, compiled, f"DESTDIR={stage}", f"PREFIX=/{name}", *directories)
    licences.write(licences.files(CRATES, [target]), stage / name / "share/doc/plasmid")
    if target.system == "windows":
        shutil.make_archive(str(OUTPUT / name), "zip", stage, name)
    else:
        with tarfile.open(OUTPUT / f"{name}.tar.gz", "w:gz", compresslevel=6) as tar:
            tar.add(stage / name, name, filter=without_owner)


def without_owner(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    """Remove the traces of the builder's account and umask."""
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    entry.mode = 0o755 if entry.mode & 0o100 else 0o644
    return entry


def debian(target: Target, compiled: Path) -> None:
    """Build the Debian packages for this machine, after its archive."""
    if not shutil.which("dpkg-shlibdeps"):
        print("SKIPPED: the Debian packages, because dpkg-dev is not installed")
        return
    stage = empty_directory(WORK / "deb")
    notices = stage / "licences"
    licences.write(licences.files(CRATES, [target]), notices)
    make("packages", target, compiled, f"PLASMID_DEB={stage}", f"PLASMID_LICENCES={notices}")
    for package in stage.glob("*.deb"):
        shutil.copy(package, OUTPUT)
