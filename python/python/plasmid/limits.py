"""A storage for the package `limits`, which Flask-Limiter and slowapi use.

Importing this module registers the address `plasmid://CLUSTER`.
It needs `pip install 'plasmid[limits]'`.
"""

from ._adapters import extras

extras.require("limits")

import hashlib
import math
import time
import urllib.parse
from typing import TYPE_CHECKING, Any

from limits.errors import ConfigurationError
from limits.storage import Storage, base

from ._adapters.node import AdapterNode
from ._native import Totals
from .errors import Error

__all__ = ["PlasmidStorage"]

_PREFIX = "limits/"

# The seconds in which a new node must find its cluster. Hits add up if it does so later.
_PATIENCE = 1.0

# A client can choose a part of a key, so a long one is hashed.
_MAX_KEY_BYTES = 200

# The sliding-window counter exists since limits 4.1.
if TYPE_CHECKING or hasattr(base, "SlidingWindowCounterSupport"):

    class _SlidingWindow(base.SlidingWindowCounterSupport, base.TimestampedSlidingWindow):
        pass
else:
    _SlidingWindow = object


class PlasmidStorage(Storage, _SlidingWindow):
    """Keeps the counts of the fixed window and of the sliding-window counter in totals.

    The options are those of `plasmid.Node.from_env`. The node starts at once, so that an idle
    worker keeps the counts of a killed one. A forked child starts its own at its first use.
    """

    STORAGE_SCHEME = ["plasmid"]  # noqa: RUF012

    def __init__(
        self, uri: str = "plasmid://", wrap_exceptions: bool = False, **options: Any
    ) -> None:
        super().__init__(uri, wrap_exceptions=wrap_exceptions)
        address = urllib.parse.urlparse(uri)
        if address.path.strip("/") or address.query or address.fragment:
            raise ConfigurationError(
                f"{uri!r} must be plasmid://CLUSTER: pass all else as options of the storage"
            )
        cluster = urllib.parse.unquote(address.netloc) or "limits"
        self._node = AdapterNode(cluster, options, lambda node: node.totals(_PREFIX), _PATIENCE)
        self._node.start()

    def _totals(self) -> Totals[bytes]:
        return self._node.view()

    def close(self) -> None:
        """Close the node of this process, which hands its counts over. An ordinary exit does so."""
        self._node.close()

    @property
    def base_exceptions(self) -> type[Exception]:
        return Error

    def incr(self, key: str, expiry: int, amount: int = 1, *, elastic_expiry: bool = False) -> int:
        if elastic_expiry:
            raise NotImplementedError(
                "plasmid:// cannot extend a window: use the strategy 'fixed-window'"
            )
        return self._totals().add(_name(key), amount, math.ceil(expiry * 1000))

    def get(self, key: str) -> int:
        return self._totals().get(_name(key))

    def get_expiry(self, key: str) -> float:
        return time.time() + (self._totals().ttl_ms(_name(key)) or 0) / 1000

    def check(self) -> bool:
        try:
            self._totals().get("")
        except Error:
            return False
        return True

    def reset(self) -> int:
        totals = self._totals()
        names = totals.names()
        for name in names:
            totals.clear(name)
        return len(names)

    def clear(self, key: str) -> None:
        self._totals().clear(_name(key))

    def acquire_sliding_window_entry(
        self, key: str, limit: int, expiry: int, amount: int = 1
    ) -> bool:
        totals, (previous, current, left) = self._totals(), _windows(key, expiry)
        room = limit - math.floor(totals.get(previous) * left / expiry)
        if totals.get(current) + amount > room:
            return False
        ttl_ms = math.ceil((left + expiry) * 1000)
        if totals.add(current, amount, ttl_ms) > room:
            # Another worker was quicker, and a refused hit does not count.
            totals.add(current, -amount, ttl_ms)
            return False
        return True

    def get_sliding_window(self, key: str, expiry: int) -> tuple[int, float, int, float]:
        totals, (previous, current, left) = self._totals(), _windows(key, expiry)
        count = totals.get(previous)
        return count, left if count else 0.0, totals.get(current), left + expiry

    def clear_sliding_window(self, key: str, expiry: int) -> None:
        for name in _windows(key, expiry)[:2]:
            self._totals().clear(name)


def _name(key: str) -> bytes:
    name = key.encode(errors="surrogatepass")
    return name if len(name) <= _MAX_KEY_BYTES else hashlib.sha256(name).hexdigest().encode()


def _windows(key: str, expiry: int) -> tuple[bytes, bytes, float]:
    """Return the names of the previous and the current window, and the seconds left in that."""
    now = time.time()
    previous, current = _SlidingWindow.sliding_window_keys(key, expiry, now)
    return _name(previous), _name(current), expiry - now % expiry
