"""Eighteen processes in six languages form a cluster, and share a flag.

This program starts the processes, and joins their cluster to see what happens. The exit status is 0
only if everything has worked.
"""

import argparse
import asyncio
import secrets
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from statistics import median

from rich.console import Console
from rich.live import Live
from rich.table import Table

import plasmid

HERE = Path(__file__).resolve().parent
BUILT = HERE.parents[1] / "target" / "examples"
PROGRAMS: dict[str, list[str | Path]] = {
    "Rust": [BUILT / "process_rs"],
    "C": [BUILT / "process_c"],
    "C++": [BUILT / "process_cpp"],
    "Python": [sys.executable, HERE / "process.py"],
}
if NODE := shutil.which("node"):
    PROGRAMS["JavaScript"] = [NODE, HERE / "process.mjs"]
if (BUILT / "process_go").exists():
    PROGRAMS["Go"] = [BUILT / "process_go"]
LANGUAGES = 3 * list(PROGRAMS)
COLORS = {"alive": "green", "suspect": "yellow", "failed": "bold red"}

# The timeout of a step. A step takes a second or two, but much longer on a busy machine.
STEP_SECONDS = 60


class DemoError(Exception):
    """The demo has failed. The text says why."""


class Process:
    """A running process, and its state and values as the cluster reports them."""

    def __init__(self, language: str, cluster: str) -> None:
        command = [*PROGRAMS[language], cluster]
        self.running = subprocess.Popen(command, stderr=subprocess.PIPE, text=True)
        self.pid = str(self.running.pid)
        self.language = language
        self.id = ""
        self.state = "starting"
        self.values: dict[str, str] = {}
        # For each key, the milliseconds from the start of the step until its value arrived.
        self.ms: dict[str, int] = {}

    def __str__(self) -> str:
        return f"the {self.language} process {self.pid}"


class Demo:
    """The processes, and the node that watches them."""

    def __init__(self, cluster: str, node: plasmid.Node, console: Console, pause: float) -> None:
        self.cluster = cluster
        self.node = node
        self.console = console
        self.pause = pause
        self.processes: list[Process] = []
        self.step_began_at = time.monotonic()

    async def run(self, live: Live) -> None:
        """Run all steps of the demo."""
        self.following = [
            asyncio.create_task(self.follow_values()),
            asyncio.create_task(self.follow_states(live)),
        ]
        for language in LANGUAGES:
            self.processes.append(Process(language, self.cluster))
        await self.until("joined", lambda process: process.state == "alive")
        await self.finish(f"All {len(LANGUAGES)} processes have found each other: {self.ms()} ms")

        victim = self.processes[0]
        victim.running.kill()
        await self.until("failed", lambda p: p.state == "failed" or p is not victim)
        await self.finish(f"kill -9 {victim.pid}, and the others have noticed: {self.ms()} ms")

        self.processes[0] = Process(victim.language, self.cluster)
        await self.until("come back", lambda process: process.state == "alive")
        await self.finish(f"The process was started again, and is back: {self.ms()} ms")

        self.node.shared["flag"] = "on"
        await self.until("repeated the flag", lambda process: "flag" in process.values)
        times = [process.ms["flag"] for process in self.processes]
        await self.finish(
            f"All have received a flag and confirmed it: {median(times):.0f} ms (median), "
            f"{max(times)} ms (last)"
        )

        # At first, some processes may not have the flags of all others yet.
        attempt = 0
        while len(await self.checksums(attempt)) > 1:
            await asyncio.sleep(attempt / 10)
            if self.ms() > 1000 * STEP_SECONDS:
                raise DemoError("the processes are not in sync: their checksums differ")
            attempt += 1
        await self.finish("All are in sync: their checksums are equal")

        self.node.shared["stop"] = "now"
        await self.until("left", lambda p: p.state == "left" and p.running.poll() == 0)
        self.console.print(f"All have left: {self.ms()} ms")
        # Otherwise this node would warn at its end that the killed process lacks the last writes.
        self.node.host.evict(victim.id)

    async def checksums(self, attempt: int) -> set[str]:
        """Ask each process for a checksum of its state, and return the distinct answers."""

        def has_answered(process: Process) -> bool:
            return process.values.get("checksum", "").startswith(f"{attempt} ")

        self.node.shared["check"] = attempt
        await self.until("computed a checksum", has_answered)
        return {process.values["checksum"] for process in self.processes}

    def ms(self) -> int:
        """Return the time since the beginning of the step, in milliseconds."""
        return round(1000 * (time.monotonic() - self.step_began_at))

    async def finish(self, result: str) -> None:
        """Print the result of a step, and begin the next one after a pause to look at the table."""
        self.console.print(result)
        await asyncio.sleep(self.pause)
        self.step_began_at = time.monotonic()

    async def until(self, goal: str, is_reached: Callable[[Process], bool]) -> None:
        """Wait until `is_reached` is true for all processes. `goal` is for the error text."""
        while late := [process for process in self.processes if not is_reached(process)]:
            for process in self.processes:
                status = process.running.poll()
                if status not in (None, 0, -signal.SIGKILL):
                    errors = process.running.communicate()[1]
                    raise DemoError(f"{process} has ended with status {status}: {errors}")
            if self.ms() > 1000 * STEP_SECONDS:
                names = ", ".join(map(str, late))
                raise DemoError(f"after {STEP_SECONDS} seconds, these have not {goal}: {names}")
            await asyncio.sleep(0.01)

    async def follow_values(self) -> None:
        """Record the values of the processes when they arrive."""
        async for change in self.node.changes():
            if change.kind != "set" or change.shared:
                continue
            for process in self.processes:
                if change.key == "pid" and change.value == process.pid:
                    process.id = change.participant
                if change.participant == process.id:
                    process.values[change.key] = change.value
                    process.ms[change.key] = self.ms()

    async def follow_states(self, live: Live) -> None:
        """Keep the states of the processes and the table up to date."""
        while True:
            states = {member.id: member.state for member in self.node.members()}
            for process in self.processes:
                if process.id:
                    process.state = states.get(process.id, "left")
            live.update(self.table())
            await asyncio.sleep(0.01)

    def table(self) -> Table:
        """Return a table of all processes, which fits into 80 columns."""
        table = Table(box=None, padding=(0, 1, 0, 0), pad_edge=False)
        for name in ("member", "language", "pid", "state", "joined, ms", "flag, ms", "checksum"):
            table.add_column(name, justify="right" if "ms" in name else "left", min_width=7)
        for process in self.processes:
            state = f"[{COLORS.get(process.state, 'dim')}]{process.state:8}"
            times = [str(process.ms.get(key, "")) for key in ("pid", "flag")]
            checksum = process.values.get("checksum", "").partition(" ")[2]
            id = process.id[-17:]  # The end of a long id is the port.
            table.add_row(id, process.language, process.pid, state, *times, checksum)
        return table


async def run(console: Console, pause: float) -> None:
    """Run the demo, and then kill any remaining processes."""
    if not NODE:
        console.print("SKIPPED: the processes in JavaScript, because Node.js is not installed")
    if "Go" not in PROGRAMS:
        console.print("SKIPPED: the processes in Go, because Go 1.24 or later is not installed")
    cluster = f"demo-{secrets.token_hex(4)}"
    with plasmid.Node(cluster) as node:
        demo = Demo(cluster, node, console, pause)
        try:
            with Live(console=console, transient=True) as live:
                await demo.run(live)
        finally:
            console.print(demo.table())
            for process in demo.processes:
                process.running.kill()


def main() -> int:
    """Run the demo, and return its exit status."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--plain", action="store_true", help="no live table")
    parser.add_argument("--pause", type=float, default=1.5, help="seconds between two steps")
    options = parser.parse_args()
    console = Console(force_terminal=False if options.plain else None, highlight=False)
    # Turn SIGTERM into an exception, so that `run` kills the child processes.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        asyncio.run(run(console, options.pause))
    except (DemoError, plasmid.Error) as failure:
        print(f"The demo has failed: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
