"""Closes the nodes of a worker process, whose pool ends it without Python's usual exit.

A forked worker ends with `os._exit`, which runs no exit handler. And `multiprocessing.Pool` sends
SIGTERM to its workers at the end of its `with` block. The pools have no common hook for either.
"""

import contextlib
import functools
import os
import sys
from collections.abc import Callable
from typing import NoReturn

_IMPORTED_IN = os.getpid()

# Linux sets this flag of a process from its fork until it runs another program.
_PF_FORKNOEXEC = 0x40


def is_worker() -> bool:
    """Return whether this is the child of a fork or of `multiprocessing`, or a job of RQ."""
    processes = sys.modules.get("multiprocessing.process")
    if os.getpid() != _IMPORTED_IN or (processes and processes.parent_process()):
        return True
    # RQ's `SpawnWorker` starts a new interpreter for each job, and ends that with `os._exit` too.
    if "rq" in sys.modules and "RQ_JOB_ID" in os.environ:
        return True
    # The fork may have come before the import.
    with (
        contextlib.suppress(OSError, ValueError, IndexError),
        open("/proc/self/stat", "rb") as file,
    ):
        fields = file.read().rpartition(b")")[2].split()
        return bool(int(fields[6]) & _PF_FORKNOEXEC)
    return False


def run_before_exit(close_nodes: Callable[[], None]) -> None:
    """Make this worker call `close_nodes` before it exits."""
    # Celery can restore the default of SIGTERM, and then sends that signal before `os._exit`.
    if signals := sys.modules.get("celery.signals"):
        signals.worker_process_shutdown.connect(lambda **_: close_nodes(), weak=False)
    end = os._exit

    @functools.wraps(end)
    def close_and_end(status: int) -> NoReturn:
        try:
            close_nodes()
        finally:
            end(status)

    os._exit = close_and_end
