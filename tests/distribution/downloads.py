"""Gets other platforms' programs from conda-forge and Debian, without changing this machine."""

import os
import shutil
import subprocess
from pathlib import Path

from tools.release.project import WORK, empty_directory
from tools.release.targets import OLDEST_GLIBC

CACHE = WORK / "runtimes"
DEBIAN_ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


class Missing(Exception):
    """This machine cannot run the programs of a target. The text says why."""


def need(*tools: str) -> None:
    for tool in tools:
        if not shutil.which(tool):
            raise Missing(f"{tool} is not installed")


def attempt(*command: str | Path, cwd: Path) -> str:
    # With this variable, micromamba chooses builds for the oldest glibc.
    env = os.environ | {"CONDA_OVERRIDE_GLIBC": OLDEST_GLIBC}
    result = subprocess.run(command, cwd=cwd, env=env, capture_output=True, text=True)
    if result.returncode:
        raise Missing(f"{command[0]} has failed: {result.stderr.strip()[-300:]}")
    return result.stdout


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


def apt(directory: Path, cpu: str, *options: str) -> list[str]:
    """Return an apt command with package lists of its own, which needs no root."""
    need("apt-get", "dpkg-deb")
    for name in ("lists/partial", "archives/partial"):
        (directory / name).mkdir(parents=True)
    architecture = DEBIAN_ARCHITECTURES[cpu]
    settings = {"APT::Architecture": architecture, "APT::Architectures": architecture}
    settings |= {"Dir::State::lists": f"{directory}/lists", "Dir::Cache": str(directory)}
    settings |= {"Dir::State::status": "/dev/null", "Debug::NoLocking": "true"}
    command = ["apt-get", "-qy", *options, *(f"-o{key}={value}" for key, value in settings.items())]
    # An unrelated source of this machine can fail. The download shows whether that matters.
    subprocess.run([*command, "update"], capture_output=True)
    return command


def debian(package: str, cpu: str) -> Path:
    """Unpack a Debian package and its dependencies, once. Returns their root directory."""
    directory = CACHE / f"{package}-{cpu}"
    if not (directory / "installed").exists():
        options = ["--download-only", "--no-install-recommends"]
        attempt(*apt(empty_directory(directory), cpu), "install", *options, package, cwd=directory)
        for archive in directory.glob("archives/*.deb"):
            attempt("dpkg-deb", "-x", archive, "root", cwd=directory)
        (directory / "installed").touch()
    return directory / "root"


def debian_source(package: str, directory: Path) -> None:
    """Unpack the upstream source of a Debian package into `directory`."""
    need("apt-get")
    # Machines rarely list sources, so ask for them where the binary packages come from.
    fields = "--format=deb-src $(REPO_URI) $(RELEASE) $(COMPONENT)"
    lines = attempt("apt-get", "indextargets", fields, "Origin: Debian", cwd=directory)
    (directory / "sources.list").write_text("\n".join(sorted(set(lines.splitlines()))))
    lists = [f"-oDir::Etc::sourcelist={directory}/sources.list", "-oDir::Etc::sourceparts=-"]
    attempt(*apt(directory, "x86_64", *lists), "source", "--tar-only", package, cwd=directory)
    archive = next(directory.glob("*.orig.tar.*z"))
    attempt("tar", "xf", archive, "--strip-components=1", cwd=directory)
