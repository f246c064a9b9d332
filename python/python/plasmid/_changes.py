"""The iterator over the change feed of a host."""

import contextlib
import time
from datetime import timedelta
from typing import Generic, Self

from ._change import Change, T
from ._duration import seconds
from ._native import Host, _News, _Watch
from .errors import ClosedError, TimedOutError

# An id or a key: a str (as UTF-8), bytes, or an int (as decimal text).
Id = bytes | bytearray | memoryview | str | int


class Deadline:
    """The end of one wait for news, `timeout` seconds from now. None means never."""

    def __init__(self, timeout: float | None) -> None:
        self._end = None if timeout is None else time.monotonic() + timeout

    def _rest(self) -> float | None:
        if self._end is None:
            return None
        if (rest := self._end - time.monotonic()) <= 0:
            raise TimedOutError("nothing has changed within the timeout")
        return rest

    def wait(self, news: _News) -> None:
        """Wait for news. Raises `TimedOutError` if the time was over before the call."""
        news.wait(self._rest())

    async def wait_async(self, news: _News) -> None:
        """Like `wait`, but let other tasks run meanwhile."""
        import asyncio

        rest = self._rest()
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(rest):
                while not news.wait(0):
                    await readable(news)


class Changes(Generic[T]):
    """An iterator that yields the changes of a host as `plasmid.Change` objects.

        for change in plasmid.Changes(host):
            ...

    The loop waits for new changes. `async for` does the same in asyncio. Both end when the host is
    closed and the reader has seen all changes. Ctrl-C ends `for` too, with a `KeyboardInterrupt`.

    Iteration starts with the host's current state. A slow reader costs no memory: if a key changes
    several times, the reader only gets the newest value. `prefix` and `participant` filter the
    changes, as in `Host.changes`. Each loop needs its own `Changes`.

    A reader can stop, and later resume from `cursor` on the same host object. The cursor lags
    behind the last change that was yielded. So a resumed reader may get some changes again, but
    misses none.

    With `timeout`, a step raises `TimedOutError` after that many seconds without a change. The
    iterator stays usable.

    Raises the errors of `Host.changes`, and `OSError` if the process has too many open files.
    """

    cursor: bytes | None
    """The position to resume from: `plasmid.Changes(host, cursor)`."""

    def __init__(
        self,
        host: Host[T],
        cursor: bytes | None = None,
        prefix: Id | None = None,
        participant: Id | None = None,
        *,
        timeout: float | timedelta | None = None,
    ) -> None:
        self._timeout = seconds("timeout", timeout)
        self._prefix, self._participant = prefix, participant
        self._watch: _Watch[T] = _Watch(host, cursor, prefix, participant)
        self._news = _News(host)
        self.cursor = cursor

    def __repr__(self) -> str:
        selection = f"prefix={self._prefix!r}, participant={self._participant!r}"
        return f"plasmid.Changes({selection}, timeout={self._timeout})"

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Change[T]:
        deadline = None
        try:
            while (change := self._try_next()) is None:
                deadline = deadline or Deadline(self._timeout)
                deadline.wait(self._news)
        except ClosedError:
            raise StopIteration from None
        return change

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Change[T]:
        # Imported lazily, because importing asyncio is slow.
        import asyncio

        if not self._watch.buffered:
            # Let other tasks run between two pages.
            await asyncio.sleep(0)
        deadline = None
        try:
            while (change := self._try_next()) is None:
                deadline = deadline or Deadline(self._timeout)
                await deadline.wait_async(self._news)
        except ClosedError:
            raise StopAsyncIteration from None
        return change

    def _try_next(self) -> Change[T] | None:
        try:
            return self._watch.try_next()
        finally:
            # Other threads can read this copy while the watch is in use.
            self.cursor = self._watch.cursor


async def readable(news: _News) -> None:
    """Wait until the host signals something new."""
    import asyncio

    import plasmid._sys

    await plasmid._sys.wait_for_either(news, asyncio.Event())
