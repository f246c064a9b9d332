"""Installs each kind of package as a user does: outside the clone, and without Rust."""

import shlex
import shutil
import sys
from pathlib import Path

from tools.release.project import OUTPUT, VERSION, ZIG, empty_directory, run
from tools.release.targets import OLDEST_GLIBC, OLDEST_MACOS, Target

from .cluster import Program, without_rust

HERE = Path(__file__).parent
SCRIPTS = "Scripts" if sys.platform == "win32" else "bin"
PIP_OPTIONS = ["--quiet", "--no-input", "--disable-pip-version-check"]


def as_user(*command: str | Path, cwd: Path, **env: str) -> str:
    return run(*command, cwd=cwd, env={"PATH": without_rust(), **env})


def new_venv(directory: Path) -> list[str]:
    """Create a virtual environment, and return the command that installs into it."""
    run(sys.executable, "-m", "venv", "--without-pip", directory)
    return [sys.executable, "-m", "pip", f"--python={directory}", "install", *PIP_OPTIONS]


def programs_of_venv(name: str, directory: Path) -> tuple[Program, Program]:
    """Return the member and the command."""
    source = shutil.copy(HERE / "member.py", directory)
    member = Program(name, [f"{directory}/{SCRIPTS}/python", str(source)])
    return member, Program(name, [f"{directory}/{SCRIPTS}/plasmid"])


def native_wheel(directory: Path) -> None:
    """Let pip choose a wheel for a new virtual environment."""
    options = ["--no-index", "--no-cache-dir", "--only-binary=:all:", f"--find-links={OUTPUT}"]
    as_user(*new_venv(directory), *options, "plasmid", cwd=directory)


def wheel(target: Target, directory: Path) -> Path:
    """Let pip choose the wheel for a target, and install it into a directory."""
    options = ["--no-index", "--only-binary=:all:", f"--find-links={OUTPUT}", "--no-compile"]
    options += [f"--platform={target.wheel_tag}", "--python-version=3.11", "--target=."]
    pip = [sys.executable, "-m", "pip", "install", *PIP_OPTIONS, "--root-user-action=ignore"]
    as_user(*pip, *options, "plasmid", cwd=empty_directory(directory))
    shutil.copy(HERE / "member.py", directory)
    return directory


def npm(directory: Path) -> Path:
    """Install the npm package, and return its directory."""
    (empty_directory(directory) / "package.json").write_text("{}")
    options = ["--offline", "--ignore-scripts", "--no-audit", "--no-fund"]
    # On Windows, npm is a batch file, which only this call finds.
    program = shutil.which("npm") or "npm"
    as_user(program, "install", *options, OUTPUT / f"plasmid-{VERSION}.tgz", cwd=directory)
    shutil.copy(HERE / "member.mjs", directory)
    return directory / "node_modules/plasmid"


def archive(target: Target, directory: Path) -> Path:
    """Unpack the archive, and return its prefix."""
    name = f"plasmid-{VERSION}-{target.triple}"
    suffix = "zip" if target.system == "windows" else "tar.gz"
    shutil.unpack_archive(OUTPUT / f"{name}.{suffix}", directory)
    return directory / name


def debian(packages: list[Path], directory: Path) -> Path:
    """Install into a scratch root, and return its prefix.

    With a copy of this machine's database, dpkg still checks the dependencies.
    """
    for name in ("root", "database/info", "database/updates", "database/triggers"):
        (directory / name).mkdir(parents=True)
    shutil.copy("/var/lib/dpkg/status", directory / "database")
    places = [f"--admindir={directory}/database", f"--instdir={directory}/root", "--log=/dev/null"]
    # dpkg warns of each package whose list of files is missing, so show its text only on failure.
    dpkg = ["sh", "-c", 'exec dpkg "$@" 2>&1', "dpkg", "--force-not-root"]
    as_user(*dpkg, *places, "--install", *packages, cwd=directory)
    return directory / "root/usr"


def pkg_config(lib: Path, *options: str) -> list[str]:
    flags = as_user("pkg-config", *options, "plasmid", cwd=lib, PKG_CONFIG_PATH=f"{lib}/pkgconfig")
    return shlex.split(flags)


def cross_compiler(target: Target) -> list[str]:
    """Return a C compiler for a target. MinGW and Zig stand for the compilers of users."""
    mingw = f"{target.cpu}-w64-mingw32-gcc"
    if target.system == "windows" and shutil.which(mingw):
        return [mingw]
    system = {
        "glibc": f"linux-gnu.{OLDEST_GLIBC}",
        "musl": "linux-musl",
        "macos": f"macos.{OLDEST_MACOS}",
        "windows": "windows-gnu",
    }[target.system]
    # Unlike gcc, Zig adds no unwinder by itself. musl's library has its own, and macOS has one.
    more = {"musl": ["-dynamic"], "macos": []}.get(target.system, ["-lunwind"])
    return [*ZIG, "cc", f"--target={target.cpu}-{system}", *more]


def compile_members(compiler: list[str], prefix: Path, lib: Path, suffix: str = "") -> list[Path]:
    """Link member.c with the shared and with the static library. Returns the two programs."""
    source = shutil.copy(HERE / "member.c", prefix)
    # The file in a Debian package has the fixed prefix /usr.
    moved = [f"--define-variable=prefix={prefix}"] if prefix.name == "usr" else []
    shared = pkg_config(lib, *moved, "--cflags", "--libs")
    static = pkg_config(lib, *moved, "--static", "--cflags", "--libs")
    static[static.index("-lplasmid")] = f"{lib}/libplasmid.a"
    # Windows finds the DLL beside the program.
    search = [] if suffix else [f"-Wl,-rpath,{lib}"]
    has_search = any(flag.startswith("-Wl,-rpath") for flag in shared)
    programs = {
        prefix / f"bin/shared{suffix}": shared if has_search else [*shared, *search],
        prefix / f"bin/static{suffix}": ["-DPLASMID_STATIC", *static],
    }
    for program, flags in programs.items():
        as_user(*compiler, "-O2", "-Wall", "-Werror", source, *flags, "-o", program, cwd=prefix)
    return list(programs)
