"""Records the times at which a process runs freely. Checkers judge delays only in those times."""

import threading
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from events import Calm, Recorder

INTERVAL = 1.0


def thread_times(threads: Iterable[Path]) -> dict[str, tuple[float, float]]:
    """The seconds for which each thread has run, and has waited for a processor."""
    times = {}
    with suppress(FileNotFoundError, ProcessLookupError):
        for thread in threads:
            with suppress(FileNotFoundError, ProcessLookupError):
                running, waiting, _ = (thread / "schedstat").read_text().split()
                times[thread.name] = int(running) / 1e9, int(waiting) / 1e9
    return times


def runnable_seconds() -> dict[str, float]:
    threads = Path("/proc/self/task").iterdir()
    return {thread: sum(times) for thread, times in thread_times(threads).items()}


def record_calm(record: Recorder, is_calm: threading.Event) -> None:
    """Run forever. This never calls the node, so a deadlock does not excuse itself."""
    since, before = time.time(), runnable_seconds()
    while True:
        time.sleep(INTERVAL)
        after, at = runnable_seconds(), time.time()
        busiest = max((after[thread] - before.get(thread, 0) for thread in after), default=INTERVAL)
        if busiest < INTERVAL / 2 and at - since < INTERVAL * 1.5:
            record(Calm(since, at=at))
            is_calm.set()
        else:
            is_calm.clear()
        since, before = at, after
