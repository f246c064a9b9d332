"""Writes warnings to the logger `plasmid`. The extension module has throttled them already."""

import atexit
import logging
import os
import threading
from collections.abc import Callable

_logger = logging.getLogger("plasmid")

# A thread holds this lock from taking an event of a node until it has logged the event.
_writing = threading.RLock()

# The seconds to wait for that lock. Its holder can be waiting for a handler that the caller holds.
_PATIENCE = 5


def warn(host: str, text: str) -> None:
    """Write a warning about the host with this id."""
    _logger.warning("host %r: %s", host, text)


def flush(take: Callable[[], tuple[str, str] | None]) -> None:
    """Log a node's remaining events. `take` returns each one once, as `(node id, text)`."""
    lock = _writing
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
            with _writing:
                flush(take)

    threading.Thread(target=write, name="plasmid-log", daemon=True).start()


# Python is about to kill the daemon threads, so they must not take another event.
atexit.register(lambda: _writing.acquire(timeout=_PATIENCE))
# A forked child lacks the thread that may hold the lock.
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=lambda: globals().update(_writing=threading.RLock()))
