"""All readers of one event loop share one descriptor. A ticket tells which of them is signalled."""

import itertools
import os
import weakref
from collections.abc import Collection

from .._native import _Tickets

numbers = itertools.count()

# For each event loop, the process that has opened its descriptor, and its tickets.
_known: weakref.WeakKeyDictionary[object, tuple[int, weakref.ref[_Tickets]]]
_known = weakref.WeakKeyDictionary()


def tickets_of(loop: object) -> _Tickets:
    """Return the tickets of an event loop. They last as long as a reader holds them."""
    if loop in _known:
        process, reference = _known[loop]
        tickets = reference()
        if tickets is not None and process == os.getpid():
            return tickets
    tickets = _Tickets()
    _known[loop] = (os.getpid(), weakref.ref(tickets))
    return tickets


def take_among(tickets: _Tickets, waiting: Collection[int]) -> list[int]:
    """Take the posted numbers, and return those of them whose waits are not over."""
    posted = tickets.take()
    if posted is None:
        # No change will come in a forked child. The next call of each reader says why.
        return list(waiting)
    return [number for number in posted if number in waiting]
