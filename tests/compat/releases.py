"""The release whose programs and peers today's code supports, and its cached build."""

import re
import shutil
from dataclasses import dataclass
from pathlib import Path

from commands import CACHE, ROOT, run


@dataclass(frozen=True)
class Release:
    commit: str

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
    def addon(self) -> Path:
        """The release's addon for Node.js."""
        return self.home / "plasmid.node"


RELEASE = Release("69928794")
WASM_TARGET = "wasm32-unknown-unknown"

# Most crates are unoptimised, because they run for a shorter time than they would take to optimise.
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
crc32c.opt-level = 2
polyval.opt-level = 2
xxhash-rust.opt-level = 2

[profile.wasm]
inherits = "release"
opt-level = 0
panic = "abort"
strip = true
"""

# The chaos test puts the release under load. An unoptimised core takes fifty times as long to seal
# a message.
OPTIMISED_CORE = """
[profile.dev.package.plasmid-core]
opt-level = 2
"""

# The build cannot use `target/` itself: Cargo would overwrite today's libraries, which have the
# same file names.
CARGO_SETTINGS = {
    "CARGO_TARGET_DIR": str(CACHE / "cargo"),
    "PYO3_PYTHON": str(ROOT / ".venv/bin/python"),
    "PYO3_BUILD_EXTENSION_MODULE": "1",
}
BUILT = CACHE / "cargo" / "debug"


def build() -> None:
    """Unpack and build the release, unless the cache has a build by this file and compiler."""
    stamp = RELEASE.home / "built"
    recipe = run("rustc", "--version") + Path(__file__).read_text()
    if stamp.exists() and stamp.read_text() == recipe:
        return
    unpack()
    packages = [f"--package=plasmid-{name}" for name in ["python", "ffi", "cli", "js"]]
    # The checks have no network, so this also fetches the crates that they will need.
    run("cargo", "fetch", cwd=RELEASE.source)
    run("cargo", "build", *packages, cwd=RELEASE.source, env=CARGO_SETTINGS)
    shutil.copytree(RELEASE.source / "python/python", RELEASE.site)
    shutil.copy(BUILT / "lib_native.so", RELEASE.site / "plasmid/_native.abi3.so")
    install_library(BUILT / "libplasmid_ffi.so", RELEASE.lib)
    shutil.copy(BUILT / "plasmid", RELEASE.command)
    shutil.copy(BUILT / "libplasmid_js.so", RELEASE.addon)
    stamp.write_text(recipe)


def complete_npm_package() -> None:
    """Give the release's npm package its addon, and today's copies of the libraries it needs."""
    package = RELEASE.source / "js"
    platform = run("node", "-p", "require('./lib/addon.js').platformName()", cwd=package).strip()
    links = {
        "node_modules": ROOT / "js/node_modules",
        "prebuilt/msgpack.cjs": ROOT / "js/prebuilt/msgpack.cjs",
        f"prebuilt/{platform}.node": RELEASE.addon,
    }
    (package / "prebuilt").mkdir(exist_ok=True)
    for name, target in links.items():
        (package / name).unlink(missing_ok=True)
        (package / name).symlink_to(target)


def build_browser_module() -> Path:
    """Build the browser module with the release's own script, unless the cache has it."""
    package = RELEASE.source / "js"
    if not (package / "dist/plasmid.js").exists():
        flags = ["-p", "plasmid-js", "--target", WASM_TARGET, "--profile", "wasm"]
        run("cargo", "build", *flags, cwd=RELEASE.source, env=CARGO_SETTINGS)
        code = BUILT.parent / WASM_TARGET / "wasm/plasmid_js.wasm"
        run("node", "browser/build.js", code, cwd=package)
    return package / "dist"


def unpack() -> None:
    shutil.rmtree(RELEASE.home, ignore_errors=True)
    RELEASE.source.mkdir(parents=True)
    archive = RELEASE.home / "source.tar"
    run("git", "archive", "--output", archive, RELEASE.commit)
    # With -m, the files are newer than any earlier build, so Cargo compiles them again.
    run("tar", "-xmf", archive, "-C", RELEASE.source)
    archive.unlink()
    # The release's examples share its dependencies, which other flags would compile again.
    (RELEASE.source / ".cargo/config.toml").unlink(missing_ok=True)
    # The version becomes VERSION+COMMIT, so a running process can tell which build it has loaded.
    manifest = RELEASE.source / "Cargo.toml"
    version = re.compile(r'^version = "(.*)"', re.MULTILINE)
    text = version.sub(rf'version = "\1+{RELEASE}"', manifest.read_text(), count=1)
    manifest.write_text(text.partition("\n[profile.")[0] + PROFILE + OPTIMISED_CORE)


def install_library(library: Path, directory: Path) -> None:
    """Install a shared library under its SONAME for the loader, and under the name for `-l`."""
    (soname,) = re.findall(r"SONAME +(\S+)", run("objdump", "-p", library))
    directory.mkdir(parents=True)
    shutil.copy(library, directory / soname)
    (directory / "libplasmid.so").symlink_to(soname)
