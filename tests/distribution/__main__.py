"""Installs the packages in target/dist, or the last commit, and runs their nodes as one cluster."""

import argparse
import shutil
import tempfile
from pathlib import Path

from tools.release.project import OUTPUT, VERSION
from tools.release.targets import NATIVE, Target, select

from . import cluster, contents, install, runtimes, sources
from .cluster import Program, Programs
from .downloads import Missing


def for_this_machine(directory: Path, programs: Programs) -> None:
    """Use the interpreters and the C compiler of this machine."""
    install.native_wheel(directory / "venv")
    member, command = install.programs_of_venv("wheel", directory / "venv")
    programs.members += [member, Program("npm", ["node", f"{directory}/npm/member.mjs"])]
    programs.commands.append(command)
    sources.with_pip("sdist", f"{OUTPUT}/plasmid-{VERSION}.tar.gz", directory / "sdist", programs)

    packages = sorted(OUTPUT.glob("*.deb"))
    if not shutil.which("dpkg-shlibdeps"):
        print("SKIPPED: the Debian packages, because dpkg-dev is not installed")
        return
    assert len(packages) == 3, packages
    prefix = install.debian(packages, directory / "debian")
    for package in packages:
        contents.licences(prefix / "share/doc" / package.name.split("_")[0])
    (lib,) = (prefix / "lib").iterdir()
    for program in install.compile_members(["cc"], prefix, lib):
        programs.members.append(Program(f"debian-{program.name}", [str(program)]))
    programs.commands.append(Program("debian", [f"{prefix}/bin/plasmid"]))


def for_target(target: Target, directory: Path, programs: Programs, *, emulate: bool) -> None:
    """Check the wheel and the archive of a target, and add their programs if they can run."""
    name, suffix = target.node_name, Path(target.command).suffix
    site = install.wheel(target, directory / f"wheel-{name}")
    contents.wheel(site, target)
    prefix = install.archive(target, directory)
    contents.archive(prefix, target)
    compiler = install.cross_compiler(target) if emulate else ["cc"]
    linked = install.compile_members(compiler, prefix, prefix / "lib", suffix)
    print(f"ok: {target.triple}: the files have the right formats, and C programs link")

    try:
        runtime = runtimes.find(target) if emulate else runtimes.this_machine()
    except Missing as reason:
        print(f"SKIPPED: running the packages for {target.triple}: {reason}")
        return
    print(f"The programs named {name} run on {runtime.description}")

    def launch(kind: str, program: Path, launcher: list[str] | None = None) -> Program:
        launcher = runtime.launcher if launcher is None else launcher
        return Program(f"{name}-{kind}", [*launcher, str(program)], runtime.env)

    programs.members += [launch(program.stem, program) for program in linked]
    for kind, place in {"wheel": site, "archive": prefix}.items():
        command = place / "bin" / target.command
        programs.commands.append(launch(kind, command, runtime.command_launcher))
    scripts = [
        ("wheel", "Python", runtime.python, site / "member.py"),
        ("npm", "Node.js", runtime.node, directory / "npm/member.mjs"),
    ]
    for kind, language, interpreter, script in scripts:
        if interpreter:
            words = [*interpreter, str(script)]
            programs.members.append(Program(f"{name}-{kind}", words, runtime.env))
        else:
            print(f"SKIPPED: loading the {kind} package on {name}: there is no {language} for it")


def from_packages(targets: list[Target], directory: Path, *, emulate: bool) -> Programs:
    if not (OUTPUT / "SHA256SUMS").exists():
        raise SystemExit('There are no packages. Run "make dist" first.')
    contents.checksums()
    contents.npm(install.npm(directory / "npm"), targets)
    print(f"ok: the npm package has WebAssembly and {len(targets)} addons of the right formats")
    programs = Programs()
    if any(target.triple == NATIVE for target in targets):
        for_this_machine(directory, programs)
    for target in targets:
        for_target(target, directory, programs, emulate=emulate)
    return programs


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m tests.distribution", description=__doc__)
    parser.add_argument("source", choices=["packages", "git"])
    parser.add_argument("targets", nargs="*", help="Rust's names of the targets (default: all)")
    parser.add_argument("--no-runtimes", action="store_true", help="use only this machine's tools")
    arguments = parser.parse_intermixed_args()
    with tempfile.TemporaryDirectory(prefix="plasmid-") as name:
        if arguments.source == "git":
            programs = sources.from_git(Path(name))
        else:
            targets = select(arguments.targets)
            programs = from_packages(targets, Path(name), emulate=not arguments.no_runtimes)
        if programs.members:
            cluster.check(programs)
        else:
            print("SKIPPED: the cluster, because none of these packages can run here")


main()
