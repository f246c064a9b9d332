"""The deadline of the controller's waits. It stretches when the machine is overloaded."""

import time
from collections.abc import Iterator
from pathlib import Path

from pulse import thread_times

# A second counts as this much if some thread has waited for a processor for a quarter of it.
STARVED_SECOND = 0.1


def waiting_seconds() -> dict[str, float]:
    """The waits of all threads of the run, which has a PID namespace of its own."""
    threads = Path("/proc").glob("[0-9]*/task/*")
    return {thread: waiting for thread, (_, waiting) in thread_times(threads).items()}


def pauses(deadline: float) -> Iterator[float]:
    """Yield the seconds to wait before each further look, until the deadline."""
    yield from (0.1, 0.2, 0.4, 0.8)
    since, before = time.monotonic(), waiting_seconds()
    while deadline > 0:
        yield 1.5
        at, after = time.monotonic(), waiting_seconds()
        longest = max((after[thread] - before.get(thread, 0) for thread in after), default=0)
        deadline -= (at - since) * (STARVED_SECOND if longest > (at - since) / 4 else 1)
        since, before = at, after
