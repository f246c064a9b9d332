"""Runs the command `plasmid` of the release or today's, for one cluster."""

import json
import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from subprocess import PIPE, Popen
from typing import Any

from commands import TODAYS_COMMAND
from nodes import TIMEOUT
from releases import Release
from remote import Build


@dataclass
class Agent:
    process: Popen[bytes]
    # The line of JSON that the agent prints at its start.
    introduction: dict[str, Any]

    def stop(self) -> int:
        """Ask the agent to end, and return its exit code."""
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(TIMEOUT)


@dataclass
class CommandLine:
    build: Build
    cluster: str
    secrets: list[str] = field(default_factory=list)
    seeds: list[str] = field(default_factory=list)
    # A command that executes the program, such as `env`.
    prefix: list[str] = field(default_factory=list)

    def _arguments(self, words: tuple[object, ...]) -> dict[str, Any]:
        program = self.build.command if isinstance(self.build, Release) else TODAYS_COMMAND
        variables = {
            "PATH": os.environ["PATH"],
            "PLASMID_CLUSTER": self.cluster,
            "PLASMID_SECRETS": ",".join(self.secrets),
            "PLASMID_SEEDS": ",".join(self.seeds),
        }
        texts = [word if isinstance(word, bytes) else str(word) for word in words]
        timeout = [] if "--help" in texts else ["--timeout", f"{TIMEOUT:.0f}s"]
        return {"args": [*self.prefix, program, *timeout, *texts], "env": variables}

    def run(self, *words: object, input: bytes = b"") -> subprocess.CompletedProcess[bytes]:
        return subprocess.run(**self._arguments(words), input=input, capture_output=True)

    def output(self, *words: object, input: bytes = b"") -> bytes:
        """Run a command that must succeed, and return its standard output."""
        done = self.run(*words, input=input)
        assert done.returncode == 0, f"{self.build}: {done}"
        return done.stdout

    def json(self, *words: object) -> Any:
        return json.loads(self.output("--json", *words))

    @contextmanager
    def start(self, *words: object) -> Iterator[Popen[bytes]]:
        """Run a command in the background, and kill it at the end."""
        with Popen(**self._arguments(words), stdout=PIPE, stderr=subprocess.DEVNULL) as process:
            try:
                yield process
            finally:
                process.kill()

    @contextmanager
    def agent(self, *flags: object) -> Iterator[Agent]:
        with self.start("agent", "--json", *flags) as process:
            line = process.stdout.readline()
            assert line, f"the agent of {self.build} does not start with {flags}"
            yield Agent(process, json.loads(line))
