"""Rate-limited warnings for the logger `plasmid`."""

import logging
import threading
import time
from collections.abc import Callable

_logger = logging.getLogger("plasmid")

# The minimum number of seconds between two identical warnings.
MIN_INTERVAL = 60.0


class Log:
    """Logs warnings about hosts. Identical warnings are logged at most once a minute.

    `clock` is a monotonic clock in seconds.
    """

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._written: dict[tuple[str, str], float] = {}

    def warn(self, host: str, text: str) -> None:
        """Write a warning about the host with this id."""
        now = self._clock()
        recent = {key: at for key, at in self._written.items() if now - at < MIN_INTERVAL}
        if (host, text) not in recent:
            self._written = {**recent, (host, text): now}
            _logger.warning("host %r: %s", host, text)


warn = Log(time.monotonic).warn


def follow(wait: Callable[[], list[tuple[str, str]]]) -> None:
    """Start a daemon thread that logs the events of a node as warnings.

    `wait` blocks until there are events, and returns them as `(node id, text)`. It returns an empty
    list once the node is closed, which ends the thread.
    """

    def write() -> None:
        while events := wait():
            for host, text in events:
                warn(host, text)

    threading.Thread(target=write, name="plasmid-log", daemon=True).start()
