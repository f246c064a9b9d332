"""A storage for the package `limits`, which Flask-Limiter and slowapi use.

Importing this module registers the addresses `plasmid://CLUSTER` and `async+plasmid://CLUSTER`.
It needs `pip install limits`.
"""

from ._adapters import extras

extras.require("limits")

import asyncio
import contextlib
import math
import time
import urllib.parse
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from limits.aio.storage import base as async_base
from limits.errors import ConfigurationError
from limits.storage import Storage, base

from ._adapters.counts import Counts
from ._adapters.node import MAX_WAIT, AdapterNode
from .errors import Error

__all__ = ["AsyncPlasmidStorage", "PlasmidStorage"]

# The seconds in which a new node must get an answer. Hits add up if one comes later.
_PATIENCE = 0.25

# The sliding-window counter exists since limits 4.1.
if TYPE_CHECKING or hasattr(base, "SlidingWindowCounterSupport"):

    class _SlidingWindow(base.SlidingWindowCounterSupport, base.TimestampedSlidingWindow):
        pass

    class _AsyncSlidingWindow(async_base.SlidingWindowCounterSupport):
        pass
else:
    _SlidingWindow = _AsyncSlidingWindow = object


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
        self._node = AdapterNode(cluster, options, Counts, _PATIENCE)
        self._node.start()

    def __repr__(self) -> str:
        return f"plasmid.limits.PlasmidStorage({self._node!r})"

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
        return self._node.view().add(key, amount, expiry)

    def get(self, key: str) -> int:
        return self._node.view().get(key)

    def get_expiry(self, key: str) -> float:
        return time.time() + self._node.view().seconds_left(key)

    def check(self) -> bool:
        try:
            self._node.view().get("")
        except Error:
            return False
        return True

    def reset(self) -> int:
        with self._clearing() as counts:
            return counts.clear_all()

    def clear(self, key: str) -> None:
        with self._clearing() as counts:
            counts.clear(key)

    @contextlib.contextmanager
    def _clearing(self) -> Iterator[Counts]:
        # A clear ends only the counts that the node knows.
        counts = self._node.ready_view()
        if counts.has_counted or self._node.age() >= MAX_WAIT:
            # This is no one-off job. It serves requests, which must not wait for other machines.
            yield counts
        else:
            with self._node.confirmation():
                yield counts

    def acquire_sliding_window_entry(
        self, key: str, limit: int, expiry: int, amount: int = 1
    ) -> bool:
        counts, (previous, current, left) = self._node.view(), _windows(key, expiry)
        room = limit - math.floor(counts.get(previous) * left / expiry)
        if counts.get(current) + amount > room:
            return False
        if counts.add(current, amount, left + expiry) > room:
            # Another worker was quicker, and a refused hit does not count.
            counts.add(current, -amount, left + expiry)
            return False
        return True

    def get_sliding_window(self, key: str, expiry: int) -> tuple[int, float, int, float]:
        counts, (previous, current, left) = self._node.view(), _windows(key, expiry)
        count = counts.get(previous)
        return count, left if count else 0.0, counts.get(current), left + expiry

    def clear_sliding_window(self, key: str, expiry: int) -> None:
        with self._clearing() as counts:
            for name in _windows(key, expiry)[:2]:
                counts.clear(name)


class AsyncPlasmidStorage(async_base.Storage, _AsyncSlidingWindow):
    """The same for `limits.aio`. A call that can wait runs in a thread."""

    STORAGE_SCHEME = ["async+plasmid"]  # noqa: RUF012

    def __init__(
        self, uri: str = "async+plasmid://", wrap_exceptions: bool = False, **options: Any
    ) -> None:
        super().__init__(uri, wrap_exceptions=wrap_exceptions)
        self._storage = PlasmidStorage(uri, **options)
        self._node = self._storage._node

    def __repr__(self) -> str:
        return f"plasmid.limits.AsyncPlasmidStorage({self._node!r})"

    def close(self) -> None:
        """Close the node of this process, which hands its counts over. An ordinary exit does so."""
        self._storage.close()

    @property
    def base_exceptions(self) -> type[Exception]:
        return Error

    async def incr(
        self, key: str, expiry: int, amount: int = 1, *, elastic_expiry: bool = False
    ) -> int:
        incr = self._storage.incr
        return await self._node.run(incr, key, expiry, amount, elastic_expiry=elastic_expiry)

    async def get(self, key: str) -> int:
        return await self._node.run(self._storage.get, key)

    async def get_expiry(self, key: str) -> float:
        return await self._node.run(self._storage.get_expiry, key)

    async def check(self) -> bool:
        return await self._node.run(self._storage.check)

    async def reset(self) -> int:
        return await asyncio.to_thread(self._storage.reset)

    async def clear(self, key: str) -> None:
        await asyncio.to_thread(self._storage.clear, key)

    async def acquire_sliding_window_entry(
        self, key: str, limit: int, expiry: int, amount: int = 1
    ) -> bool:
        acquire = self._storage.acquire_sliding_window_entry
        return await self._node.run(acquire, key, limit, expiry, amount)

    async def get_sliding_window(self, key: str, expiry: int) -> tuple[int, float, int, float]:
        return await self._node.run(self._storage.get_sliding_window, key, expiry)

    async def clear_sliding_window(self, key: str, expiry: int) -> None:
        await asyncio.to_thread(self._storage.clear_sliding_window, key, expiry)


def _windows(key: str, expiry: int) -> tuple[str, str, float]:
    """Return the names of the previous and the current window, and the seconds left in that."""
    now = time.time()
    previous, current = _SlidingWindow.sliding_window_keys(key, expiry, now)
    return previous, current, expiry - now % expiry
