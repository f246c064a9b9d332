"""All readers of one event loop share one descriptor. A ticket tells which of them is signalled."""

import itertools
import os
import weakref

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
