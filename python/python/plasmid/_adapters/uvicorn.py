"""Closes the nodes of adapters under Uvicorn, which ends its process without Python's usual exit.

After a clean shutdown, Uvicorn restores the signal handlers that it found, and calls
`signal.raise_signal`. That call is the only hook. A handler that an adapter sets would be gone by
then, and Django has no lifespan events.
"""

import logging
import signal
import sys
import weakref
from typing import Protocol

from ..errors import Error


class _Closable(Protocol):
    def close(self) -> None: ...


_nodes: weakref.WeakKeyDictionary[_Closable, None] = weakref.WeakKeyDictionary()
_raise_signal = signal.raise_signal


def close_before_last_signal(node: _Closable) -> None:
    """Close `node` when Uvicorn ends this process. This neither keeps it nor sets a handler."""
    if "uvicorn" in sys.modules:
        _nodes[node] = None
        signal.raise_signal = _close_and_raise


def _close_and_raise(number: int, /) -> None:
    try:
        if _ends_the_process(number):
            _close_nodes()
    finally:
        _raise_signal(number)


def _ends_the_process(number: int) -> bool:
    return number in (signal.SIGINT, signal.SIGTERM) and signal.getsignal(number) == signal.SIG_DFL


def _close_nodes() -> None:
    # Unlike a loop over the keys, this is safe while another thread adds a node.
    for reference in _nodes.keyrefs():
        try:
            if node := reference():
                node.close()
        except Error as error:
            logging.getLogger("plasmid").warning("an adapter could not close its node: %s", error)
