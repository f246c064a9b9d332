"""The releases that today's code must stay compatible with, and their cached builds."""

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
    # If true, the release also has messages and totals.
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
        """The files of the release. Only the version and the profiles are changed."""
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


RELEASES = [
    Release("a18b765", stored_data_only=True),
    Release("737c5e8"),
    Release("b7c1191", has_command=True),
    Release("e15881b9", has_command=True),
    Release("25858cfb", has_command=True, has_totals=True, has_lagging_files=True),
    Release("5af267ac", has_command=True, has_totals=True, has_slots=True, has_gossipers=True),
]

# The releases whose interfaces and messages are checked too.
FULL_RELEASES = [release for release in RELEASES if not release.stored_data_only]
# Only these two run their own tests, examples and demo, because CI has no time for more.
SUITE_RELEASES = OLDEST, NEWEST = FULL_RELEASES[0], FULL_RELEASES[-1]
COMMAND_RELEASES = [release for release in RELEASES if release.has_command]
TOTALS_RELEASES = [release for release in RELEASES if release.has_totals]
CRATES = ["plasmid-core", "plasmid"]
WASM_TARGET = "wasm32-unknown-unknown"

# The manifest's sections `profile.dev` and `profile.dev.package`.
TODAYS_PROFILE = "".join(
    re.findall(r"(?s)\n\[profile\.dev\b.*?(?=\n\[)", (ROOT / "Cargo.toml").read_text())
)

# One profile replaces those of the releases, so that they share their dependencies. It optimises
# only the core, which would otherwise take fifty times as long to seal a message.
PROFILE = f"""{TODAYS_PROFILE}
crc-fast.opt-level = 2

[profile.wasm]
inherits = "release"
opt-level = 0
panic = "abort"
strip = true
"""

# The builds cannot use `target/` itself: Cargo would overwrite today's libraries, which have the
# same file names.
CARGO_SETTINGS = {
    "CARGO_TARGET_DIR": str(CACHE / "cargo"),
    # The builds that users run have no debug assertions either. Overflows still panic.
    "CARGO_PROFILE_DEV_DEBUG_ASSERTIONS": "false",
    "CARGO_PROFILE_DEV_OVERFLOW_CHECKS": "true",
    "PYO3_PYTHON": str(ROOT / ".venv/bin/python"),
    "PYO3_BUILD_EXTENSION_MODULE": "1",
}
BUILT = CACHE / "cargo" / "debug"


def own_tests(release: Release, pattern: str) -> list[Path]:
    """Return the files and folders of a release that match a pattern.

    Each version of a test needs to run only once. So an older release omits those that the newest
    one has unchanged, or has superseded.
    """

    def contents(path: Path) -> dict[Path, bytes]:
        files = [file for file in [path, *path.rglob("*")] if file.is_file()]
        return {file.relative_to(path): file.read_bytes() for file in files}

    paths = sorted(release.source.glob(pattern))
    if release == NEWEST:
        return paths
    names = [str(path.relative_to(release.source)) for path in paths]
    return [
        release.source / name
        for name in names
        if name not in left_out.SUPERSEDED
        if contents(release.source / name) != contents(NEWEST.source / name)
    ]


def build(release: Release) -> None:
    """Unpack and build a release, unless the cache has a build by this recipe and compiler."""
    stamp = release.home / "built"
    recipe = run("rustc", "--version") + Path(__file__).read_text() + PROFILE
    if stamp.exists() and stamp.read_text() == recipe:
        return
    shutil.rmtree(release.home, ignore_errors=True)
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
    stamp.write_text(recipe)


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
    text = version.sub(rf'version = "\1+{release}"', manifest.read_text(), count=1)
    manifest.write_text(text.partition("\n[profile.")[0] + PROFILE)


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
