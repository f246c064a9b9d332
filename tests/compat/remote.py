"""Python processes that have loaded the package of the release, or today's."""

import os
import pickle
import select
import sys
import threading
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from subprocess import PIPE, Popen
from typing import IO, Any, Self

from commands import HERE, ROOT
from releases import Release

TODAY = "today"
Build = Release | str


class RemoteError(Exception):
    """The code has raised an exception, or the process has ended."""


class Remote:
    """A process that runs code for a test. Its variables last from one call to the next.

    `prefix` is a command that executes Python, such as `nsenter`. `patience` gives the seconds for
    which a call waits, in turns. After the last one, it kills the process and raises TimeoutError.
    """

    def __init__(
        self,
        build: Build,
        prefix: Sequence[str] = (),
        stderr: IO[bytes] | None = None,
        patience: Callable[[], Iterable[float | None]] = lambda: [None],
    ) -> None:
        self.build = build
        self.patience = patience
        is_release = isinstance(build, Release)
        site = build.site if is_release else ROOT / "python/python"
        self.process = Popen(
            [*prefix, sys.executable, HERE / "programs/serve.py"],
            env={**os.environ, "PYTHONPATH": os.pathsep.join(map(str, [site, HERE]))},
            stdin=PIPE,
            stdout=PIPE,
            stderr=stderr,
        )
        self.lock = threading.Lock()
        # The version is compiled into the extension, and that of the release ends with its commit.
        path, version = self.run("plasmid._native.__file__, plasmid._native.__version__")
        assert Path(path).is_relative_to(site), f"{build} has loaded {path}"
        commit = version.partition("+")[2]
        assert commit == (build.commit if is_release else ""), f"{build} has loaded {version}"

    def run(self, code: str, **variables: object) -> Any:
        """Set variables, and run code. If the code is an expression, return its value."""
        __tracebackhide__ = True
        with self.lock:
            try:
                pickle.dump((code, variables), self.process.stdin)
                self.process.stdin.flush()
                if not self._has_answered():
                    self.process.kill()
                    raise TimeoutError(f"{self.build} has not answered `{code}`")
                value, error = pickle.load(self.process.stdout)
            except (BrokenPipeError, EOFError):
                value, error = None, f"the process has ended with status {self.process.wait()}"
        if error:
            raise RemoteError(f"{self.build} ran `{code}`:\n{error}")
        return value

    def _has_answered(self) -> bool:
        output = [self.process.stdout]
        return any(select.select(output, [], [], seconds)[0] for seconds in self.patience())

    def kill(self) -> None:
        with self.process:
            self.process.kill()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()
