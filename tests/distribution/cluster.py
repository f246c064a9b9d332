"""Runs installed programs as one cluster, and lets each of them open the others' state files.

A *member* is one of the programs member.c, member.py and member.mjs. For each id and file in its
arguments, it starts a node, waits for the shared key `sale`, and prints its own key `name` (or
`new`) and that value. It then writes its id to `name`, and closes the node when its input ends.

A *command* is the program `plasmid`.
"""

import functools
import os
import pickle
import secrets
import shutil
import subprocess
import sys
import tempfile
import threading
import time
from contextlib import ExitStack, chdir
from dataclasses import dataclass, field
from pathlib import Path

from tools.release.project import ROOT

# Seconds. Only a hang reaches this limit, although a member runs until all others are checked.
PATIENCE = 900


@dataclass
class Program:
    name: str
    words: list[str]
    env: dict[str, str] = field(default_factory=dict)


@dataclass
class Programs:
    members: list[Program] = field(default_factory=list)
    commands: list[Program] = field(default_factory=list)


def without_rust() -> str:
    """Return PATH without the directories that have Rust's tools."""
    directories = os.environ["PATH"].split(os.pathsep)
    return os.pathsep.join(
        directory
        for directory in directories
        if not any(shutil.which(tool, path=directory) for tool in ("cargo", "rustc"))
    )


def check(programs: Programs) -> None:
    """Run the checks in a new network namespace if possible, so that they meet no other nodes."""
    isolated = [ROOT / "tools/make/isolated"] if sys.platform == "linux" else []
    command: list[str | Path] = [*isolated, sys.executable, "-u", "-m", __name__]
    if subprocess.run(command, input=pickle.dumps(programs), cwd=ROOT).returncode:
        raise SystemExit("The test of the cluster has failed")


def start(stack: ExitStack, program: Program, *arguments: str) -> subprocess.Popen[str]:
    """Start a program, which is killed when it hangs or when `stack` closes."""
    # Python under Wine needs pipes for all three streams.
    process = subprocess.Popen(
        [*program.words, *arguments],
        env={"PATH": without_rust(), "HOME": os.getcwd(), **program.env},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    )
    timer = threading.Timer(PATIENCE, process.kill)
    timer.start()
    stack.callback(timer.cancel)
    stack.callback(process.kill)
    return process


def finish(program: Program, process: subprocess.Popen[str]) -> str:
    """End a program's input, and return the rest of its output."""
    output, errors = process.communicate(timeout=PATIENCE)
    assert process.returncode == 0, f"{program.name}: exit code {process.returncode}: {errors}"
    return output


def call(program: Program, *arguments: str) -> str:
    with ExitStack() as stack:
        return finish(program, start(stack, program, *arguments))


def missing_members(command: Program, cluster: str, members: list[Program]) -> set[str]:
    with ExitStack() as stack:
        process = start(stack, command, "members", "--cluster", cluster, "--state", "alive")
        output, _ = process.communicate()
    return {one.name for one in members} - {line.split("\t")[0] for line in output.splitlines()}


def form_cluster(programs: Programs, cluster: str, flag: str) -> None:
    members, commands = programs.members, programs.commands
    with ExitStack() as stack:
        processes = [start(stack, one, cluster, one.name, f"{one.name}.state") for one in members]
        deadline = time.monotonic() + PATIENCE / 2
        while missing := missing_members(commands[0], cluster, members):
            for member, process in zip(members, processes, strict=True):
                assert process.poll() is None, f"{member.name} has ended: {process.communicate()}"
            assert time.monotonic() < deadline, f"not in the cluster: {sorted(missing)}"
            time.sleep(0.5)
        call(commands[-1], "set", "sale", flag, "--cluster", cluster, "--timeout", "60s")
        for member, process in zip(members, processes, strict=True):
            assert process.stdout
            line = process.stdout.readline()
            assert line == f"new {flag}\n", f"{member.name}: {line}{finish(member, process)}"
            print(f"ok: {member.name} is in the cluster, and has the flag")
        for command in commands:
            value = call(command, "get", "sale", "--cluster", cluster, "--timeout", "60s")
            assert value == flag, f"{command.name}: {value}"
            print(f"ok: the command from {command.name} reads the flag")
        for member, process in zip(members, processes, strict=True):
            finish(member, process)
    print(f"ok: {len(members)} members formed one cluster. {commands[-1].name} set the flag.")


def exchange_files(members: list[Program], cluster: str, flag: str) -> None:
    """Only one node runs at a time, so it can have the values from its file only."""
    # Each file takes two seconds, so one member stands for its platform, such as `linux-x64-musl`.
    platforms = {one.name.rpartition("-")[0] if "64-" in one.name else "": one for one in members}
    writers = list(platforms.values())
    for reader in members:
        arguments = []
        for writer in writers:
            copy = shutil.copy(f"{writer.name}.state", f"{writer.name}.for.{reader.name}")
            arguments += [writer.name, copy]
        lines = call(reader, cluster, *arguments).splitlines()
        assert lines == [f"{writer.name} {flag}" for writer in writers], f"{reader.name}: {lines}"
    print(f"ok: each of the {len(members)} members opens a state file of each platform")


def main() -> None:
    programs: Programs = pickle.load(sys.stdin.buffer)
    cluster, flag = f"packages-{secrets.token_hex(4)}", f"on-{secrets.token_hex(4)}"
    wine = [one.env for one in programs.members if "WINEPREFIX" in one.env]
    with tempfile.TemporaryDirectory() as directory, ExitStack() as stack:
        stack.enter_context(chdir(directory))
        if wine:
            # Otherwise the first program starts Wine's services, which then keep its pipes open.
            quietly = functools.partial(subprocess.run, env=os.environ | wine[0])
            quietly(["wineserver", "--persistent"], check=True)
            stack.callback(quietly, ["wineserver", "--kill"])
            quietly(["wine", "wineboot"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        form_cluster(programs, cluster, flag)
        exchange_files(programs.members, cluster, flag)


if __name__ == "__main__":
    main()
