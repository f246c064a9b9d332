"""Writes warnings to the logger `plasmid`. The extension module has throttled them already."""

import atexit
import logging
import os
import threading
from collections.abc import Callable

_logger = logging.getLogger("plasmid")

# The lock of each process, by its id. A forked child lacks the thread that may hold its parent's.
_locks: dict[int, "threading.RLock"] = {}

# The seconds to wait for the lock. Its holder can be waiting for a handler that the caller holds.
_PATIENCE = 5


def _writing() -> "threading.RLock":
    """Return the lock that a thread holds from taking an event until it has logged the event."""
    return _locks.setdefault(os.getpid(), threading.RLock())


def warn(host: str, text: str) -> None:
    """Write a warning about the host with this id."""
    _logger.warning("host %r: %s", host, text)


def flush(take: Callable[[], tuple[str, str] | None]) -> None:
    """Log a node's remaining events. `take` returns each one once, as `(node id, text)`."""
    lock = _writing()
    is_locked = lock.acquire(timeout=_PATIENCE)
    try:
        while event := take():
            warn(*event)
    finally:
        if is_locked:
            lock.release()


def follow(wait: Callable[[], bool], take: Callable[[], tuple[str, str] | None]) -> None:
    """Start a daemon thread that logs a node's events. `wait` returns False after the last one."""

    def write() -> None:
        while wait():
            with _writing():
                flush(take)

    threading.Thread(target=write, name="plasmid-log", daemon=True).start()


# Python is about to kill the daemon threads, so they must not take another event.
atexit.register(lambda: _writing().acquire(timeout=_PATIENCE))
