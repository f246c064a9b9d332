"""The counts of the storages for `limits`."""

import hashlib
import logging
import math
import threading
import time

from .._native import Node
from ..errors import LimitError, StoreError

_log = logging.getLogger("plasmid")

_PREFIX = "limits/"

# A client can choose a part of a key, so a long one is hashed.
_MAX_KEY_BYTES = 200

# These limits mean that the cluster has no room, and not that a call is wrong.
_FULL = {"totals", "shares", "state_bytes"}

# Beyond this many counts of its own, a process forgets the older half.
_MAX_LOCAL = 200_000
_WARNING_SECONDS = 60


class Counts:
    """Counts in totals. The hits for which those have no room count in this process alone."""

    def __init__(self, node: Node[bytes]) -> None:
        self._totals = node.totals(_PREFIX)
        # The amount and the monotonic end of each count that has found no room.
        self._local: dict[bytes, tuple[int, float]] = {}
        self._lock = threading.Lock()
        self._warned_at = -math.inf
        self.has_counted = False

    def add(self, key: str, amount: int, seconds: float) -> int:
        self.has_counted = True
        name = _name(key)
        local, left = self._local_count(name)
        try:
            return self._totals.add(name, amount, math.ceil((left or seconds) * 1000)) + local
        except StoreError as error:
            # The add has spread, and the node stores it when its disk works again.
            self._warn("the hits of rate limits are not stored: %s", error)
            return self.get(key)
        except LimitError as error:
            if error.limit not in _FULL:
                raise
            self._warn("each process limits new clients alone: %s", error)
        seconds = self.seconds_left(key) or seconds
        with self._lock:
            local, _ = self._local_count(name)
            if len(self._local) >= _MAX_LOCAL:
                self._local = dict(list(self._local.items())[_MAX_LOCAL // 2 :])
            self._local[name] = local + amount, time.monotonic() + seconds
        return self._totals.get(name) + local + amount

    def get(self, key: str) -> int:
        name = _name(key)
        return self._totals.get(name) + self._local_count(name)[0]

    def seconds_left(self, key: str) -> float:
        name = _name(key)
        return (self._totals.ttl_ms(name) or 0) / 1000 or self._local_count(name)[1]

    def clear(self, key: str) -> None:
        with self._lock:
            self._local.pop(_name(key), None)
        self._totals.clear(_name(key))

    def clear_all(self) -> int:
        """Return the number of counts that there were."""
        with self._lock:
            names = {name for name in self._local if self._local_count(name)[1]}
            self._local = {}
        names.update(self._totals.names())
        self._totals.clear_all()
        return len(names)

    def _local_count(self, name: bytes) -> tuple[int, float]:
        """Return the amount and the seconds left."""
        if (count := self._local.get(name)) and (left := count[1] - time.monotonic()) > 0:
            return count[0], left
        return 0, 0.0

    def _warn(self, text: str, error: Exception) -> None:
        """Log at most once a minute, and then also free the counts that have ended."""
        if (now := time.monotonic()) >= self._warned_at + _WARNING_SECONDS:
            self._warned_at = now
            _log.warning(text, error)
            with self._lock:
                self._local = {name: it for name, it in self._local.items() if now < it[1]}


def _name(key: str) -> bytes:
    name = key.encode(errors="surrogatepass")
    return name if len(name) <= _MAX_KEY_BYTES else hashlib.sha256(name).hexdigest().encode()
