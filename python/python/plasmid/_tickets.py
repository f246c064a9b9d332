"""All readers of one event loop share one descriptor. A ticket tells which of them is signalled."""

import itertools
import os
import weakref

from ._native import _Tickets

numbers = itertools.count()

# For each event loop, the process that has opened its descriptor, and its tickets.
_known: weakref.WeakKeyDictionary[object, tuple[int, _Tickets]] = weakref.WeakKeyDictionary()


def tickets_of(loop: object) -> _Tickets:
    """Return the tickets of an event loop. They last as long as it does, but not beyond a fork."""
    known = _known.get(loop)
    if known is None or known[0] != os.getpid():
        known = _known[loop] = (os.getpid(), _Tickets())
    return known[1]
