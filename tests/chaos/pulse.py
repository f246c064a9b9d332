"""Records the times at which a process runs freely. Checkers judge delays only in those times."""

import signal
import threading
import time
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from events import Calm, Recorder

INTERVAL = 1.0

Span = tuple[float, float]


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


def common_seconds(processes: list[list[Span]]) -> float:
    """The time that lies in a span of every process."""
    spans = [span for process in processes for span in process]
    edges = sorted(edge for start, end in spans for edge in [(start, 1), (end, -1)])
    seconds, count, previous = 0.0, 0, 0.0
    for at, change in edges:
        if count == len(processes):
            seconds += at - previous
        count, previous = count + change, at
    return seconds


class Pulse:
    """Create this before any thread. It never calls the node, so a deadlock is no excuse."""

    def __init__(self, record: Recorder) -> None:
        # A stopped thread neither runs nor waits for a processor, so its times look idle. A blocked
        # SIGCONT still continues the process, and stays pending as the evidence of the stop.
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCONT])
        self.record, self.is_calm = record, threading.Event()
        self.spans: list[Span] = []
        self.since, self.before = time.time(), runnable_seconds()

    def run(self) -> None:
        while True:
            time.sleep(INTERVAL)
            self.beat()

    def beat(self) -> None:
        """Judge the time since the last beat."""
        before, after, at = self.before, runnable_seconds(), time.time()
        was_stopped = signal.sigtimedwait([signal.SIGCONT], 0) is not None
        busiest = max((after[thread] - before.get(thread, 0) for thread in after), default=INTERVAL)
        if busiest < INTERVAL / 2 and at - self.since < INTERVAL * 1.5 and not was_stopped:
            self.record(Calm(self.since, at=at))
            self.spans.append((self.since, at))
            self.is_calm.set()
        else:
            self.is_calm.clear()
        self.since, self.before = at, after

    def spans_since(self, since: float) -> list[Span]:
        return [(max(start, since), end) for start, end in self.spans if end > since]
