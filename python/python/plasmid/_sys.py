"""Everything that differs between platforms: how a host wakes an event loop."""

import asyncio
import sys

from ._native import _News

if sys.platform == "win32":
    import contextlib
    import itertools
    import threading
    from collections.abc import Callable

    # The default event loop cannot poll a descriptor, so one thread wakes the loops of all hosts.
    _waiting: dict[int, tuple[asyncio.AbstractEventLoop, Callable[[], None]]] = {}
    _tickets = itertools.count()

    def _deliver(ticket: int) -> None:
        # The wait may be over, and its loop may be closed.
        with contextlib.suppress(KeyError, RuntimeError):
            loop, callback = _waiting.pop(ticket)
            loop.call_soon_threadsafe(callback)

    def _keep_delivering() -> None:
        while True:
            for ticket in _News.take_tickets():
                _deliver(ticket)

    threading.Thread(target=_keep_delivering, name="plasmid-wake", daemon=True).start()

    async def wait_for_either(news: _News, event: asyncio.Event) -> None:
        """Wait until `event` is set. A signal of `news` sets it, and stays pending."""
        ticket = next(_tickets)
        _waiting[ticket] = (asyncio.get_running_loop(), event.set)
        try:
            news.post_when_signalled(ticket)
            await event.wait()
        finally:
            _waiting.pop(ticket, None)

else:

    async def wait_for_either(news: _News, event: asyncio.Event) -> None:
        """Wait until `event` is set. A signal of `news` sets it, and stays pending."""
        loop = asyncio.get_running_loop()
        loop.add_reader(news.fileno(), event.set)
        try:
            await event.wait()
        finally:
            loop.remove_reader(news.fileno())
