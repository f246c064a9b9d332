"""Finds or installs what runs the programs of a target: C libraries, qemu, Wine, interpreters."""

import os
import shutil
import subprocess
import sys
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from dist.project import WORK, ZIG, run
from dist.targets import NATIVE, OLDEST_GLIBC, Target

CACHE = WORK / "runtimes"
CONDA_PLATFORMS = {"x86_64": "linux-64", "aarch64": "linux-aarch64"}


class Missing(Exception):
    """This machine cannot run the programs of a target. The text says why."""


@dataclass
class Runtime:
    """`python` and `node` are whole commands, or None if that interpreter is not available."""

    description: str
    launcher: list[str] = field(default_factory=list)
    env: dict[str, str] = field(default_factory=dict)
    python: list[str] | None = None
    node: list[str] | None = None


def this_machine() -> Runtime:
    return Runtime("this machine", python=[sys.executable], node=["node"])


def find(target: Target) -> Runtime:
    if target.system == "macos":
        raise Missing("macOS cannot run here")
    return {"glibc": old_glibc, "musl": musl, "windows": wine}[target.system](target)


def need(*tools: str) -> None:
    for tool in tools:
        if not shutil.which(tool):
            raise Missing(f"{tool} is not installed")


def attempt(*command: str | Path, cwd: Path) -> None:
    # With this variable, micromamba chooses builds for the oldest glibc.
    env = os.environ | {"CONDA_OVERRIDE_GLIBC": OLDEST_GLIBC}
    result = subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True)
    if result.returncode:
        raise Missing(f"{command[0]} has failed: {result.stderr.strip()[-300:]}")


def conda(name: str, subdirectory: str, *packages: str) -> Path:
    """Install packages from conda-forge, once."""
    prefix = CACHE / name
    if not (prefix / "installed").exists():
        need("micromamba")
        shutil.rmtree(prefix, ignore_errors=True)
        CACHE.mkdir(parents=True, exist_ok=True)
        options = ["-qy", "-c", "conda-forge", "--platform", subdirectory]
        attempt("micromamba", "create", *options, "-p", prefix, *packages, cwd=CACHE)
        (prefix / "installed").touch()
    return prefix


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
    with suppress(Missing):
        node = conda(f"{target.triple}-node", subdirectory, "nodejs=20")
        # Node.js is slow under qemu. Unlike Python, it also starts through the old loader.
        loader = [f"{sysroot}/lib64/ld-{OLDEST_GLIBC}.so", "--library-path", f"{sysroot}/lib64"]
        runtime.node = [*(loader if target.triple == NATIVE else launcher), f"{node}/bin/node"]
    return runtime


def musl(target: Target) -> Runtime:
    """Neither Debian nor conda-forge has Python or Node.js for musl."""
    qemu = [] if NATIVE.startswith(target.cpu) else [f"qemu-{target.cpu}"]
    need(*qemu)
    directory = CACHE / target.triple
    if not list(directory.glob("root/**/libc.so")):
        need("apt-get", "dpkg-deb")
        (directory / "lists/partial").mkdir(parents=True, exist_ok=True)
        # With package lists of its own, apt needs no root and changes nothing on this machine.
        architecture = {"x86_64": "amd64", "aarch64": "arm64"}[target.cpu]
        settings = {"APT::Architecture": architecture, "APT::Architectures": architecture}
        settings |= {"Dir::State::lists": f"{directory}/lists", "Dir::Cache": str(directory)}
        settings |= {"Dir::State::status": "/dev/null"}
        apt = ["apt-get", "-q", *(f"-o{name}={value}" for name, value in settings.items())]
        # An unrelated source of this machine can fail. The download shows whether that matters.
        subprocess.run([*apt, "update"], capture_output=True)
        attempt(*apt, "download", "musl", cwd=directory)
        attempt("dpkg-deb", "-x", next(directory.glob("musl_*.deb")), "root", cwd=directory)
    loader = next(directory.glob("root/**/libc.so"))
    return Runtime("musl under qemu" if qemu else "musl", [*qemu, str(loader)])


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
        source = Path(__file__).with_name("random.c")
        run(*ZIG, "cc", "--target=x86_64-windows-gnu", "-O2", "-shared", source, "-o", random)
    python, node = (["wine", f"{interpreters}/{name}.exe"] for name in ("python", "node"))
    return Runtime("Wine", ["wine"], env, python, node)
