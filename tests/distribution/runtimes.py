"""Finds or installs what runs the programs of a target: C libraries, qemu, Wine, interpreters."""

import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from tools.release.project import ROOT, ZIG, empty_directory, run
from tools.release.targets import NATIVE, OLDEST_GLIBC, Target

from .downloads import CACHE, Missing, attempt, conda, debian, debian_source, need

# The parts of Python's standard library that are written in C, and that the package needs.
PYTHON_MODULES = """
_contextvars _contextvarsmodule.c
_posixsubprocess _posixsubprocess.c
_random _randommodule.c
_sha512 sha512module.c
_socket socketmodule.c
_struct _struct.c
array arraymodule.c
binascii binascii.c -UUSE_ZLIB_CRC32
fcntl fcntlmodule.c
math mathmodule.c
select selectmodule.c
"""
# Debian 12 has Node.js 18, which needs this one method to run the test of the addon.
NODE_SHIM = (
    "data:text/javascript,String.prototype.isWellFormed = "
    "function () { return !/\\p{Surrogate}/u.test(this) }"
)
CONDA_PLATFORMS = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}


@dataclass
class Runtime:
    """`python` and `node` are whole commands, or None if that interpreter is not available."""

    description: str
    launcher: list[str] = field(default_factory=list)
    env: dict[str, str] = field(default_factory=dict)
    python: list[str] | None = None
    node: list[str] | None = None
    # Replaces `launcher` for the command `plasmid`.
    command_launcher: list[str] | None = None


def this_machine() -> Runtime:
    return Runtime("this machine", python=[sys.executable], node=["node"])


def find(target: Target) -> Runtime:
    if target.system == "macos":
        raise Missing("macOS cannot run here")
    return {"glibc": old_glibc, "musl": musl, "windows": wine}[target.system](target)


@contextmanager
def optional(interpreter: str) -> Iterator[None]:
    """Go on without an interpreter that cannot be installed, and say why."""
    try:
        yield
    except Missing as reason:
        print(f"{interpreter} cannot be installed: {reason}")


def old_glibc(target: Target) -> Runtime:
    """Use qemu for this machine's processor too, because it can replace the loader and glibc."""
    qemu, subdirectory = f"qemu-{target.cpu}", CONDA_PLATFORMS[target.cpu]
    need(qemu)
    packages = [f"sysroot_{subdirectory}={OLDEST_GLIBC}", "python=3.11"]
    prefix = conda(target.triple, subdirectory, *packages)
    sysroot = prefix / f"{target.cpu}-conda-linux-gnu/sysroot"
    launcher = [qemu, "-L", str(sysroot), "-E", f"LD_LIBRARY_PATH={sysroot}/lib64"]
    runtime = Runtime(f"glibc {OLDEST_GLIBC} under qemu", launcher)
    runtime.python = [*launcher, f"{prefix}/bin/python3.11"]
    found = run(*runtime.python, "-c", "import os; print(os.confstr('CS_GNU_LIBC_VERSION'))")
    assert found == f"glibc {OLDEST_GLIBC}\n", found
    with optional("Node.js"):
        if target.triple == NATIVE:
            node = conda(f"{target.triple}-node", subdirectory, "nodejs=20")
            # Node.js is slow under qemu. Unlike Python, it also starts through the old loader.
            loader = [f"{sysroot}/lib64/ld-{OLDEST_GLIBC}.so", "--library-path", f"{sysroot}/lib64"]
            runtime.node = [*loader, f"{node}/bin/node"]
        else:
            root = debian("nodejs", target.cpu)
            runtime.node = [qemu, "-L", str(root), f"{root}/usr/bin/node", "--import", NODE_SHIM]
            runtime.description += ", and Node.js on Debian's glibc"
    return runtime


def musl(target: Target) -> Runtime:
    """Neither Debian nor conda-forge has Python or Node.js for musl."""
    qemu = [] if NATIVE.startswith(target.cpu) else [f"qemu-{target.cpu}"]
    need(*qemu)
    loader = next(debian("musl", target.cpu).glob("**/libc.so"))
    runtime = Runtime("musl under qemu" if qemu else "musl", [*qemu, str(loader)])
    # The command is static, and the loader cannot start such a program.
    runtime.command_launcher = qemu
    if not qemu:
        with optional("Python"):
            runtime.python = [str(python_for_musl())]
    return runtime


def python_for_musl() -> Path:
    """Compile Python for this machine's processor, once."""
    directory = CACHE / "musl-python"
    if not (directory / "installed").exists():
        need("musl-gcc")
        debian_source("python3.11", empty_directory(directory))
        # musl-gcc answers this option with the name of glibc's directory, which stops the script.
        script = directory / "configure"
        script.write_text(script.read_text().replace("$CC --print-multiarch", "true"))
        attempt("./configure", "CC=musl-gcc", "OPT=-O0", "--disable-test-modules", cwd=directory)
        # The usual build of the modules would use glibc's headers, so link them into the program.
        (directory / "Modules/Setup.local").write_text(PYTHON_MODULES)
        attempt("make", f"-j{os.cpu_count()}", "pybuilddir.txt", cwd=directory)
        (directory / "installed").touch()
    return directory / "python"


def wine(target: Target) -> Runtime:
    need("wine", "wineserver")
    if not NATIVE.startswith(target.cpu):
        raise Missing("Wine needs an x86-64 processor")
    interpreters = conda(target.triple, "win-64", "python=3.11", "nodejs=20")
    prefix = CACHE / "wine"
    env = {"WINEPREFIX": str(prefix), "WINEDEBUG": "-all"}
    random = prefix / "drive_c/windows/system32/bcryptprimitives.dll"
    if not random.exists():
        run("wine", "winecfg", "-v", "win10", env=env)
        run("wineserver", "--wait", env=env)
    if not random.exists():
        source = ROOT / "tests/windows/prng.c"
        run(*ZIG, "cc", "--target=x86_64-windows-gnu", "-O2", "-shared", source, "-o", random)
    python, node = (["wine", f"{interpreters}/{name}.exe"] for name in ("python", "node"))
    return Runtime("Wine", ["wine"], env, python, node)
