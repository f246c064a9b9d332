"""How the iterators over changes, differences and messages wait, in threads and in asyncio."""

import contextlib
import time
from typing import Generic, Self, TypeVar

from ._native import _News
from .errors import ClosedError, TimedOutError

Item = TypeVar("Item")


class _Reader(Generic[Item]):
    """An iterator that waits for each item. Loops that share it get each item once between them."""

    def __init__(self, news: _News, timeout: float | None) -> None:
        self._timeout = timeout
        # A handle wakes only one thread or task, so each step borrows a handle of its own.
        self._handles, self._free_handles = [news], [news]

    def _try_next(self) -> Item | None:
        """Return the next item, or None if there is none now. Raises `ClosedError` at the end."""
        raise NotImplementedError

    def _has_buffered(self) -> bool:
        """Return whether the next item has already been fetched from the host."""
        return False

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> Item:
        news, deadline = self._borrow_handle(), None
        try:
            while (item := self._try_next()) is None:
                deadline = deadline or _Deadline(self._timeout)
                news.wait(deadline.rest())
        except ClosedError:
            raise StopIteration from None
        finally:
            self._return_handle(news)
        return item

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> Item:
        if not self._has_buffered():
            await _let_others_run()
        news, deadline = self._borrow_handle(), None
        try:
            while (item := self._try_next()) is None:
                deadline = deadline or _Deadline(self._timeout)
                await _wait_async(news, deadline.rest())
        except ClosedError:
            raise StopAsyncIteration from None
        finally:
            self._return_handle(news)
        return item

    def _borrow_handle(self) -> _News:
        try:
            return self._free_handles.pop()
        except IndexError:
            news = self._handles[0].another()
            self._handles.append(news)
            return news

    def _return_handle(self, news: _News) -> None:
        """Keep only one free handle, because each change signals all of them."""
        if self._free_handles:
            self._handles.remove(news)
        else:
            self._free_handles.append(news)

    def _wake_all(self) -> None:
        for news in self._handles.copy():
            news.wake()


class _Deadline:
    """The end of one step, `timeout` seconds from now. None means never."""

    def __init__(self, timeout: float | None) -> None:
        self._end = None if timeout is None else time.monotonic() + timeout

    def rest(self) -> float | None:
        """Return the seconds that are left, or raise `TimedOutError`."""
        if self._end is None:
            return None
        if (rest := self._end - time.monotonic()) <= 0:
            raise TimedOutError("nothing has changed within the timeout")
        return rest


async def _let_others_run() -> None:
    """Keep a busy writer from holding up the event loop."""
    # Imported lazily, because importing asyncio is slow.
    import asyncio

    await asyncio.sleep(0)


async def _wait_async(news: _News, seconds: float | None) -> None:
    """Like `news.wait(seconds)`, but let other tasks run at least once."""
    import asyncio

    if news.wait(0):
        await _let_others_run()
        return
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await readable(news)
            news.wait(0)


async def readable(news: _News) -> None:
    """Wait until the host signals something new."""
    import asyncio

    import plasmid._sys

    await plasmid._sys.wait_for_either(news, asyncio.Event())
