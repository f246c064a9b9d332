"""The releases that today's code must stay compatible with, and their cached builds."""

import os
import re
import shutil
from dataclasses import dataclass
from pathlib import Path

import left_out
from commands import CACHE, HERE, ROOT, run


@dataclass(frozen=True)
class Release:
    commit: str
    # If true, only the files and snapshots of the release are checked.
    stored_data_only: bool = False
    # If true, the release also has the command, data directories, Go and the browser module.
    has_command: bool = False
    # If true, the release also has messages, totals, and stubs for expired values.
    has_totals: bool = False
    # If true, some files of a data directory lack the writes of the other processes.
    has_lagging_files: bool = False
    # If true, the release has the second format of totals, with `*.slot` files and hashes in locks.
    has_slots: bool = False
    has_gossipers: bool = False

    def __str__(self) -> str:
        return self.commit

    @property
    def home(self) -> Path:
        """The directory of everything that is cached for this release."""
        return CACHE / self.commit

    @property
    def source(self) -> Path:
        """The files of the release. Only the version and the settings of the build are changed."""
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
    def command(self) -> Path:
        """The release's program `plasmid`."""
        return self.home / "plasmid"

    @property
    def mixed(self) -> Path:
        """The release's tests and examples, set up to use today's packages (see mixed.py)."""
        return self.home / "mixed"

    @property
    def frozen(self) -> Path:
        """The contents of the release's archive in `archives/` (see frozen.py)."""
        return self.home / "frozen"


RELEASES = [
    Release("a18b765", stored_data_only=True),
    Release("737c5e8"),
    Release("b7c1191", has_command=True),
    Release("e15881b9", has_command=True),
    Release("25858cfb", has_command=True, has_totals=True, has_lagging_files=True),
    Release("5af267ac", has_command=True, has_totals=True, has_slots=True, has_gossipers=True),
    Release("a402be22", has_command=True, has_totals=True, has_slots=True, has_gossipers=True),
]

# The releases whose interfaces and messages are checked too.
FULL_RELEASES = [release for release in RELEASES if not release.stored_data_only]
# Only these two run their own tests, examples and demo, because CI has no time for more.
SUITE_RELEASES = OLDEST, NEWEST = FULL_RELEASES[0], FULL_RELEASES[-1]
COMMAND_RELEASES = [release for release in RELEASES if release.has_command]
TOTALS_RELEASES = [release for release in RELEASES if release.has_totals]
# CI has time to build only these. It checks the others by their sources and their frozen files.
CI_RELEASES = [OLDEST, *RELEASES[-2:]]
FROZEN_RELEASES = [release for release in RELEASES if release not in CI_RELEASES]
BUILT_RELEASES = RELEASES if os.environ.get("ALL_RELEASES") else CI_RELEASES
CRATES = ["plasmid-core", "plasmid"]
WASM_TARGET = "wasm32-unknown-unknown"

# One profile replaces those of the releases, so that they share their dependencies. The crates of
# plasmid are unoptimised, because they run for a shorter time than they would take to optimise.
# As in the builds that users run, there are no debug assertions. Overflows still panic.
PROFILE = """
[profile.dev]
debug = false
debug-assertions = false
overflow-checks = true
codegen-units = 1
incremental = false

[profile.dev.package]
aes.opt-level = 2
aes-gcm-siv.opt-level = 2
crc-fast.opt-level = 2
crc32c.opt-level = 2
polyval.opt-level = 2
siphasher.opt-level = 2
xxhash-rust.opt-level = 2

[profile.wasm]
inherits = "release"
opt-level = 0
panic = "abort"
strip = true
"""

# The chaos test puts the newest release under load. An unoptimised core takes fifty times as long
# to seal a message.
OPTIMISED_CORE = """
[profile.dev.package.plasmid-core]
opt-level = 2
"""

# The builds cannot use `target/` itself: Cargo would overwrite today's libraries, which have the
# same file names.
CARGO_SETTINGS = {
    "CARGO_TARGET_DIR": str(CACHE / "cargo"),
    "PYO3_PYTHON": str(ROOT / ".venv/bin/python"),
    "PYO3_BUILD_EXTENSION_MODULE": "1",
}
BUILT = CACHE / "cargo" / "debug"


def built(releases: list[Release]) -> list[Release]:
    """Return those of the releases whose programs this run can start."""
    return [release for release in releases if release in BUILT_RELEASES]


def own_tests(release: Release, pattern: str) -> list[Path]:
    """Return the files of a release that match a pattern, except for the superseded ones."""
    superseded = {OLDEST.source / name for name in left_out.SUPERSEDED}
    paths = sorted(set(release.source.glob(pattern)) - superseded)
    assert paths, f"{release} has no {pattern}. Has prepare.py run?"
    return paths


def recipe() -> str:
    return run("rustc", "--version") + Path(__file__).read_text()


def is_cached(release: Release) -> bool:
    """Whether the cache has a build of the release by this recipe and compiler."""
    stamp = release.home / "built"
    return stamp.exists() and stamp.read_text() == recipe()


def build(release: Release) -> None:
    """Unpack and build a release, unless the cache has it."""
    if is_cached(release):
        return
    unpack(release)
    packages = ["-p", "plasmid-python"]
    packages += [] if release.stored_data_only else ["-p", "plasmid-ffi"]
    packages += ["-p", "plasmid-cli"] if release.has_command else []
    # The checks have no network, so this also fetches the crates that they will need.
    run("cargo", "fetch", cwd=release.source)
    run("cargo", "build", *packages, cwd=release.source, env=CARGO_SETTINGS)
    shutil.copytree(release.source / "python/python", release.site)
    shutil.copy(BUILT / "lib_native.so", release.site / "plasmid/_native.abi3.so")
    if not release.stored_data_only:
        install_library(BUILT / "libplasmid_ffi.so", release.lib)
        for description in describe_crates(release.source, CARGO_SETTINGS).values():
            shutil.copy(description, release.home)
    if release.has_command:
        shutil.copy(BUILT / "plasmid", release.command)
    (release.home / "built").write_text(recipe())


def build_browser_module(release: Release) -> Path:
    """Build the browser module with the release's own script, unless the cache has it."""
    package = release.source / "js"
    if not (package / "dist/plasmid.js").exists():
        flags = ["-p", "plasmid-js", "--target", WASM_TARGET, "--profile", "wasm"]
        run("cargo", "build", *flags, cwd=release.source, env=CARGO_SETTINGS)
        code = BUILT.parent / WASM_TARGET / "wasm/plasmid_js.wasm"
        (package / "node_modules").unlink(missing_ok=True)
        (package / "node_modules").symlink_to(ROOT / "js/node_modules")
        run("node", "browser/build.js", code, cwd=package)
    return package / "dist"


def unpack(release: Release) -> None:
    shutil.rmtree(release.home, ignore_errors=True)
    release.source.mkdir(parents=True)
    archive = release.home / "source.tar"
    run("git", "archive", "--output", archive, release.commit)
    # With -m, the files are newer than any earlier build, so Cargo compiles them again.
    run("tar", "-xmf", archive, "-C", release.source)
    archive.unlink()
    # With flags of its own, a release would compile all dependencies again.
    (release.source / ".cargo/config.toml").unlink(missing_ok=True)
    # The version becomes 0.1.0+COMMIT. So Cargo never takes the crates of one release for those of
    # another, and a running process can tell which build it has loaded.
    manifest = release.source / "Cargo.toml"
    version = re.compile(r'^version = "(.*)"', re.MULTILINE)
    text = version.sub(rf'version = "\1+{release}"', manifest.read_text(), count=1)
    text = text.partition("\n[profile.")[0] + PROFILE
    if release == NEWEST:
        text += OPTIMISED_CORE
    manifest.write_text(text)


def install_library(library: Path, directory: Path) -> None:
    """Install a shared library under its SONAME for the loader, and under the name for `-l`."""
    (soname,) = re.findall(r"SONAME +(\S+)", run("objdump", "-p", library))
    directory.mkdir(parents=True)
    shutil.copy(library, directory / soname)
    (directory / "libplasmid.so").symlink_to(soname)


def describe_crates(workspace: Path, settings: dict[str, str]) -> dict[str, Path]:
    """Let rustdoc describe the crates with all their features. Return the JSON file of each."""
    settings = {**settings, "RUSTDOC": str(HERE / "rustdoc_json.sh")}
    directory = Path(settings["CARGO_TARGET_DIR"], "doc")
    outputs = {crate: directory / f"{crate.replace('-', '_')}.json" for crate in CRATES}
    for output in outputs.values():
        output.unlink(missing_ok=True)
    packages = [f"--package={crate}" for crate in CRATES]
    run("cargo", "doc", "--no-deps", "--all-features", *packages, cwd=workspace, env=settings)
    return outputs
