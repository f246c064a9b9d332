"""Closes the nodes of a worker process, whose pool ends it without Python's usual exit.

A forked worker ends with `os._exit`, which runs no exit handler. And `multiprocessing.Pool` sends
SIGTERM to its workers at the end of its `with` block. The pools have no common hook for either.
"""

import functools
import os
import sys
from collections.abc import Callable
from typing import NoReturn

_IMPORTED_IN = os.getpid()

# `multiprocessing` and Celery's copy of it pass these to each interpreter that they spawn.
_ARGUMENTS_OF_POOLS = {"--multiprocessing-fork", "--billiard-fork"}


def is_worker() -> bool:
    """Return whether a pool has started this process, or it was forked after the import."""
    if os.getpid() != _IMPORTED_IN:
        return True
    # A spawned worker imports the program's modules before it knows its parent.
    if _ARGUMENTS_OF_POOLS.intersection(sys.orig_argv):
        return True
    processes = sys.modules.get("multiprocessing.process")
    if processes and processes.parent_process():
        return True
    # RQ's `SpawnWorker` starts a new interpreter for each job, and ends that with `os._exit` too.
    return "rq" in sys.modules and "RQ_JOB_ID" in os.environ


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
