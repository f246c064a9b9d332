"""Runs one search once."""

import contextlib
import os
import re
import signal
import subprocess
import threading
import time
from dataclasses import dataclass
from pathlib import Path

from tools.search.programs import Search

ISOLATED = Path(__file__).resolve().parents[1] / "make/isolated"
# A search that runs many seeds names the one that has failed.
FAILED_SEED = re.compile(r"to repeat the failure, run this test with (RUNS=1 SEED=\d+)")


@dataclass(frozen=True)
class Failure:
    """A failed run. `command` repeats it, and the file `log` has its output."""

    command: str
    log: Path


@dataclass(frozen=True)
class Runner:
    """Runs searches. A run has failed if it takes `hang_seconds`. `stop` abandons all runs."""

    logs: Path
    hang_seconds: float
    stop: threading.Event

    def run(self, search: Search, seed: int) -> Failure | None:
        """Run `search` in a network namespace of its own. Only a failure keeps its log."""
        log = self.logs / f"{search.name.replace('::', '.')}-{seed}.log"
        flags = ["--include-ignored", "--exact", search.name]
        # The command that repeats a failure has neither of these variables.
        variables = {k: v for k, v in os.environ.items() if k not in ("RUNS", "SEARCH")}
        variables["SEED"] = str(seed)
        with log.open("w") as output:
            process = subprocess.Popen(
                [ISOLATED, search.program.path, "--nocapture", *flags],
                cwd=search.program.directory,
                env=variables,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                start_new_session=True,
            )
        status = self._wait(process)
        if status == 0 or (status is None and self.stop.is_set()):
            log.unlink()
            return None
        ending = f"The exit status is {status}."
        if status is None:
            ending = f"The test hangs: it has not ended within {self.hang_seconds:g} s."
        with log.open("a") as output:
            print(f"\n{ending}", file=output)
        named = FAILED_SEED.search(log.read_text(errors="replace"))
        seeds = named[1] if named else f"SEED={seed}"
        cargo = f"cargo test {search.program.selector} -- {' '.join(flags)}"
        return Failure(f"{seeds} tools/make/isolated {cargo}", log)

    def _wait(self, process: subprocess.Popen[bytes]) -> int | None:
        """Return the exit status, or `None` if the process had to be killed."""
        end = time.monotonic() + self.hang_seconds
        while time.monotonic() < end and not self.stop.is_set():
            with contextlib.suppress(subprocess.TimeoutExpired):
                return process.wait(timeout=0.2)
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()
        return None
