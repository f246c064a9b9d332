"""The controller's handle of one worker."""

import subprocess
import time
from contextlib import suppress
from functools import partial
from pathlib import Path
from signal import SIGALRM, SIGKILL, SIGTERM
from typing import Any

from events import Broken, Ended, Recorder, Spawned
from layout import SHIM, Slot
from patience import pauses
from plan import Plan
from testbed import HERE, LAST_RELEASE, TODAY, Remote, RemoteError

LOAD = f"""
import sys
sys.path.insert(0, {str(HERE)!r})
from worker import Worker
"""
START = "worker = Worker(*arguments, die_after)"


class Process:
    """`record` takes the controller's events. The worker records its own in `directory`."""

    def __init__(
        self, plan: Plan, number: int, slot: Slot, is_old: bool, directory: Path, record: Recorder
    ) -> None:
        self.plan, self.number, self.slot, self.record = plan, number, slot, record
        self.build = LAST_RELEASE if is_old else TODAY
        self.history = directory / f"{number}.jsonl"
        self.stderr = directory / f"{number}.stderr"
        self.prefix = [*slot.machine.enter, "env", f"LD_PRELOAD={directory / SHIM}"]
        self.is_frozen = self.is_throttled = self.has_ended = False
        # The id that the node had at the last checkpoint. None if it has started since.
        self.settled_id: str | None = None
        self.patience = partial(pauses, plan.deadline)
        self.remote: Remote | None = None

    def load(self, options: dict[str, Any]) -> None:
        """Start the process, but not its node. `options` replace those of the slot."""
        slot, options = self.slot, self.slot.options | options
        ids = {"fixed": slot.name, "fresh": f"{slot.name}-{self.number}", "default": None}
        id = slot.name if slot.is_durable else ids[self.plan.ids]
        spawned = Spawned(slot.name, slot.machine.name, str(self.build), id, options)
        spawned.process, spawned.is_script = self.number, slot.is_script
        self.record(spawned)
        with self.stderr.open("wb") as stderr:
            self.remote = Remote(self.build, self.prefix, stderr, self.patience)
        owner = slot.name if slot.is_durable else str(self.number)
        skew = self.plan.skew if slot.machine.number == self.plan.machines else 0
        arguments = (self.history, self.number, self.plan.seed, owner, id, options, skew)
        self.remote.run(LOAD, arguments=arguments)

    def start(self, die_after: float = 0) -> None:
        if die_after:
            code = f"{START}; import time; time.sleep(1e6)"
            self.end_by(code, SIGALRM, die_after=die_after)
        else:
            self.remote.run(START, die_after=0)

    def call(self, method: str, *arguments: object) -> Any:
        """Call a method of the `Worker`."""
        try:
            return self.remote.run(f"worker.{method}(*arguments)", arguments=arguments)
        except (RemoteError, TimeoutError) as error:
            error.add_note(f"in process {self.number}")
            raise

    def blame(self, text: str) -> None:
        self.record(Broken(text, process=self.number))

    def signal(self, number: int) -> None:
        self.remote.process.send_signal(number)

    def kill(self, number: int = SIGKILL) -> None:
        since = time.time()
        self.signal(number)
        self.wait(since, -number)

    def terminate(self) -> None:
        """Send SIGTERM. The process has no handler, so its node does not close."""
        self.kill(SIGTERM)

    def close(self) -> None:
        since = time.time()
        self.call("close_node")
        self.remote.process.stdin.close()
        self.wait(since, 0)

    def end_by(self, code: str, expected: int, **variables: object) -> None:
        """Run code that kills the process with the signal `expected`."""
        since = time.time()
        try:
            self.remote.run(code, **variables)
        except RemoteError:
            if self.remote.process.poll() is None:
                raise
        self.wait(since, -expected)

    def wait(self, since: float, expected_status: int) -> None:
        for seconds in self.patience():
            with suppress(subprocess.TimeoutExpired):
                status = self.remote.process.wait(seconds)
                break
        else:
            raise TimeoutError(f"process {self.number} does not exit")
        self.has_ended = True
        with suppress(BrokenPipeError):
            self.remote.kill()
        stderr = self.stderr.read_text(errors="replace")
        self.stderr.unlink()
        self.record(Ended(since, status, expected_status, stderr, process=self.number))
