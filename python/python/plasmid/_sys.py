"""Everything that differs between platforms: how a host wakes an event loop."""

import asyncio
import sys

from ._loops.tickets import numbers
from ._native import _News, _Tickets

if sys.platform == "win32":
    import contextlib
    import threading
    from collections.abc import Callable

    # The default event loop cannot poll a descriptor, so one thread wakes the loops of all hosts.
    _waiting: dict[int, tuple[asyncio.AbstractEventLoop, Callable[[], None]]] = {}
    _tickets = _Tickets()

    def _deliver(number: int) -> None:
        # The wait may be over, and its loop may be closed.
        with contextlib.suppress(KeyError, RuntimeError):
            loop, callback = _waiting.pop(number)
            loop.call_soon_threadsafe(callback)

    def _keep_delivering() -> None:
        while True:
            _tickets.wait()
            for number in _tickets.take() or []:
                _deliver(number)

    threading.Thread(target=_keep_delivering, name="plasmid-wake", daemon=True).start()

    async def wait_for_either(news: _News, event: asyncio.Event) -> None:
        """Wait until `event` is set. A signal of `news` sets it, and stays pending."""
        number = next(numbers)
        _waiting[number] = (asyncio.get_running_loop(), event.set)
        try:
            news.post_when_signalled(_tickets, number)
            await event.wait()
        finally:
            _waiting.pop(number, None)

else:
    import os
    import weakref

    from ._loops.tickets import take_among, tickets_of

    class _Events(dict[int, asyncio.Event]):
        """The events of the waits in one loop, by the numbers of their tickets."""

        def deliver(self, tickets: _Tickets) -> None:
            for number in take_among(tickets, self):
                self[number].set()

    # The loop holds its events, so a loop that is dropped with waiting tasks takes them along.
    _events_of: weakref.WeakValueDictionary[_Tickets, _Events] = weakref.WeakValueDictionary()

    async def wait_for_either(news: _News, event: asyncio.Event) -> None:
        """Wait until `event` is set. A signal of `news` sets it, and stays pending."""
        loop = asyncio.get_running_loop()
        tickets = tickets_of(loop)
        events = _events_of.setdefault(tickets, _Events())
        if not events:
            loop.add_reader(tickets.descriptor(), events.deliver, tickets)
        number, process = next(numbers), os.getpid()
        events[number] = event
        try:
            news.post_when_signalled(tickets, number)
            await event.wait()
        finally:
            del events[number]
            # A forked child shares the loop's poll with its parent, and must leave it alone.
            if not events and os.getpid() == process:
                loop.remove_reader(tickets.descriptor())
