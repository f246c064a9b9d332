"""Builds all packages into target/dist."""

import argparse
import hashlib
import os
import shutil
from pathlib import Path

from . import archives, binaries, npm, wheels
from .project import OUTPUT, VERSION, empty_directory, quick_build, run
from .targets import NATIVE, select

CRATES = ["plasmid-core", "plasmid", "plasmid-cli", "plasmid-ffi"]


def forget_unpacked_crates() -> None:
    """Remove the copies that Cargo has unpacked to verify an earlier build of this version.

    Cargo would use them instead of the new packages. They belong to its temporary registry, whose
    directory has no host in its name.
    """
    sources = Path(os.environ.get("CARGO_HOME") or Path.home() / ".cargo", "registry/src")
    for crate in CRATES:
        for copy in sources.glob(f"-*/{crate}-{VERSION}"):
            shutil.rmtree(copy)


def crates(*, verify: bool) -> None:
    """Pack the crates. Cargo verifies each one by compiling it from its package."""
    if verify:
        forget_unpacked_crates()
    env = quick_build()
    options = [f"--package={crate}" for crate in CRATES] + ([] if verify else ["--no-verify"])
    run("cargo", "package", "--quiet", "--locked", "--allow-dirty", *options, env=env)
    for crate in CRATES:
        shutil.copy(Path(env["CARGO_TARGET_DIR"], f"package/{crate}-{VERSION}.crate"), OUTPUT)


def checksums() -> None:
    """Write SHA256SUMS, and list the packages."""
    lines = []
    for path in sorted(OUTPUT.iterdir()):
        lines.append(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.name}\n")
        print(f"make dist: {path.name}")
    (OUTPUT / "SHA256SUMS").write_text("".join(lines))


def main() -> None:
    """Compile, and then pack."""
    parser = argparse.ArgumentParser(prog="python -m tools.release", description=__doc__)
    parser.add_argument("targets", nargs="*", help="Rust's names of the targets (default: all)")
    parser.add_argument("--profile", default="small", help="the profile of Cargo")
    parser.add_argument("--no-verify", action="store_true", help="do not compile the crates")
    arguments = parser.parse_args()
    targets = select(arguments.targets)

    # Empty it first, so that a failed build leaves no older packages to test or to release.
    empty_directory(OUTPUT)
    binaries.compile_all(targets, arguments.profile)
    compiled = {target: binaries.directory(target, arguments.profile) for target in targets}
    for target, directory in compiled.items():
        wheels.wheel(target, directory)
        archives.archive(target, directory)
        if target.triple == NATIVE:
            archives.debian(target, directory)
    wheels.sdist()
    npm.package(compiled)
    crates(verify=not arguments.no_verify)
    checksums()


main()
