"""The releases that today's code must stay compatible with, and their cached builds."""

import re
import shutil
from dataclasses import dataclass
from pathlib import Path

from commands import CACHE, HERE, ROOT, CommandError, run


@dataclass(frozen=True)
class Release:
    commit: str
    # If true, only the files and snapshots of the release are checked.
    stored_data_only: bool = False

    def __str__(self) -> str:
        return self.commit

    @property
    def home(self) -> Path:
        """The directory of everything that is cached for this release."""
        return CACHE / self.commit

    @property
    def source(self) -> Path:
        """The files of the release. Only the version in `Cargo.toml` is changed."""
        return self.home / "source"

    @property
    def site(self) -> Path:
        """The directory that contains the release's Python package."""
        return self.home / "site"

    @property
    def lib(self) -> Path:
        """The directory that contains the release's C library."""
        return self.home / "lib"

    @property
    def mixed(self) -> Path:
        """The release's tests and examples, set up to use today's packages (see mixed.py)."""
        return self.home / "mixed"


RELEASES = [
    Release("a18b765", stored_data_only=True),
    Release("737c5e8"),
]

# The releases whose interfaces and messages are checked too.
FULL_RELEASES = [release for release in RELEASES if not release.stored_data_only]
CRATES = ["plasmid-core", "plasmid"]

# These builds are unoptimised, because they run for a shorter time than they compile. They share
# their dependencies with each other. They cannot use `target/` itself: Cargo would overwrite
# today's libraries, which have the same file names.
CARGO_SETTINGS = {
    "CARGO_TARGET_DIR": str(CACHE / "cargo"),
    "CARGO_PROFILE_DEV_OPT_LEVEL": "0",
    "CARGO_PROFILE_DEV_DEBUG": "false",
    "CARGO_INCREMENTAL": "0",
    "PYO3_PYTHON": str(ROOT / ".venv/bin/python"),
    "PYO3_BUILD_EXTENSION_MODULE": "1",
}
BUILT = CACHE / "cargo" / "debug"


def build(release: Release) -> None:
    """Unpack and build a release, unless the cache has a build by this recipe and compiler."""
    stamp = release.home / "built"
    recipe = run("rustc", "--version") + Path(__file__).read_text()
    if stamp.exists() and stamp.read_text() == recipe:
        return
    shutil.rmtree(release.home, ignore_errors=True)
    unpack(release)
    packages = ["-p", "plasmid-python"] + (
        [] if release.stored_data_only else ["-p", "plasmid-ffi"]
    )
    run("cargo", "build", *packages, cwd=release.source, env=CARGO_SETTINGS)
    shutil.copytree(release.source / "python/python", release.site)
    shutil.copy(BUILT / "lib_native.so", release.site / "plasmid/_native.abi3.so")
    if not release.stored_data_only:
        install_library(BUILT / "libplasmid_ffi.so", release.lib)
        for crate in CRATES:
            shutil.copy(describe_crate(crate, release.source, CARGO_SETTINGS), release.home)
    stamp.write_text(recipe)


def unpack(release: Release) -> None:
    release.source.mkdir(parents=True)
    archive = release.home / "source.tar"
    run("git", "archive", "--output", archive, release.commit)
    # With -m, the files are newer than any earlier build, so Cargo compiles them again.
    run("tar", "-xmf", archive, "-C", release.source)
    archive.unlink()
    # The version becomes 0.1.0+COMMIT. So Cargo never takes the crates of one release for those of
    # another, and a running process can tell which build it has loaded.
    manifest = release.source / "Cargo.toml"
    version = re.compile(r'^version = "(.*)"', re.MULTILINE)
    manifest.write_text(version.sub(rf'version = "\1+{release}"', manifest.read_text(), count=1))


def install_library(library: Path, directory: Path) -> None:
    """Install a shared library under its SONAME for the loader, and under the name for `-l`."""
    (soname,) = re.findall(r"SONAME +(\S+)", run("objdump", "-p", library))
    directory.mkdir(parents=True)
    shutil.copy(library, directory / soname)
    (directory / "libplasmid.so").symlink_to(soname)


def describe_crate(crate: str, workspace: Path, settings: dict[str, str]) -> Path:
    """Let rustdoc describe a crate with all its features. Return the path of the JSON file."""
    settings = {**settings, "RUSTDOC": str(HERE / "rustdoc_json.sh")}
    output = Path(settings["CARGO_TARGET_DIR"], "doc", f"{crate.replace('-', '_')}.json")
    output.unlink(missing_ok=True)
    run("cargo", "rustdoc", "--lib", "--all-features", "-p", crate, cwd=workspace, env=settings)
    return output


def has_history() -> bool:
    """Return false in a tarball, and in a shallow clone that lacks a release.

    In a whole clone, an unknown commit is a mistake in `RELEASES`, which `build` reports.
    """
    if not shutil.which("git") or not (ROOT / ".git").exists():
        return False
    if run("git", "rev-parse", "--is-shallow-repository").strip() == "false":
        return True
    try:
        run("git", "rev-parse", *(f"{release}^{{commit}}" for release in RELEASES))
    except CommandError:
        return False
    return True
