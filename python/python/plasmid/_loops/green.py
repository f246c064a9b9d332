"""Waits in the event loop of gevent or eventlet, which they call the hub. It loads neither."""

import contextlib
import importlib
import sys
import time
import weakref
from typing import Protocol

from .._native import _Tickets
from .tickets import numbers, take_among, tickets_of


class _ElapsedError(Exception):
    """Ends a sleep. A timeout of the program has another class, and so passes through."""


class _Semaphore(Protocol):
    def acquire(self, *, timeout: float) -> bool: ...
    def release(self) -> object: ...


class _Waits:
    """The waits in one hub. One of them polls the tickets, and wakes the others."""

    def __init__(self) -> None:
        self.asleep: dict[int, _Semaphore] = {}
        self.has_poller = False


# Only the waiting greenlets hold these, so nothing outlasts their thread.
_waits_of: weakref.WeakValueDictionary[_Tickets, _Waits] = weakref.WeakValueDictionary()


class Hub:
    """The hub of one thread."""

    def __init__(self, hub: object) -> None:
        self._hub = hub

    def next_ticket(self) -> tuple[_Tickets, int]:
        return tickets_of(self._hub), next(numbers)

    def wait(self, tickets: _Tickets, number: int, seconds: float) -> None:
        """Sleep until the ticket is posted, for at most some seconds. It can return earlier."""
        deadline = time.monotonic() + seconds
        waits = _waits_of.setdefault(tickets, _Waits())
        semaphore = self._new_semaphore()
        waits.asleep[number] = semaphore
        try:
            if waits.has_poller:
                semaphore.acquire(timeout=seconds)
            left = deadline - time.monotonic()
            if number in waits.asleep and not waits.has_poller and left > 0:
                self._poll_for_all(tickets, waits, left)
        finally:
            waits.asleep.pop(number, None)
            if waits.asleep and not waits.has_poller:
                # That greenlet becomes the poller, or passes this on when it leaves.
                next(iter(waits.asleep.values())).release()

    def _poll_for_all(self, tickets: _Tickets, waits: _Waits, seconds: float) -> None:
        waits.has_poller = True
        try:
            with contextlib.suppress(_ElapsedError):
                self._poll(tickets.descriptor(), seconds)
            for number in take_among(tickets, waits.asleep):
                waits.asleep.pop(number).release()
        finally:
            waits.has_poller = False

    def sleep(self, seconds: float) -> None:
        raise NotImplementedError

    def _poll(self, descriptor: int, seconds: float) -> None:
        raise NotImplementedError

    def _new_semaphore(self) -> _Semaphore:
        raise NotImplementedError


class _Gevent(Hub):
    def sleep(self, seconds: float) -> None:
        sys.modules["gevent"].sleep(seconds)

    def _poll(self, descriptor: int, seconds: float) -> None:
        sys.modules["gevent._hub_primitives"].wait_read(descriptor, seconds, _ElapsedError())

    def _new_semaphore(self) -> _Semaphore:
        semaphore: _Semaphore = importlib.import_module("gevent.lock").Semaphore(0)
        return semaphore


class _Eventlet(Hub):
    def sleep(self, seconds: float) -> None:
        sys.modules["eventlet"].sleep(seconds)

    def _poll(self, descriptor: int, seconds: float) -> None:
        trampoline = sys.modules["eventlet.hubs"].trampoline
        trampoline(descriptor, read=True, timeout=seconds, timeout_exc=_ElapsedError)

    def _new_semaphore(self) -> _Semaphore:
        semaphore: _Semaphore = sys.modules["eventlet"].Semaphore(0)
        return semaphore


def find_hub() -> Hub | None:
    """Return this thread's hub, or None if no other greenlet can run.

    Only a thread with a hub has other greenlets, whether or not the program has patched anything.
    The public functions of both libraries would create a hub in order to return it.
    """
    if "greenlet" not in sys.modules:
        return None
    hub = getattr(sys.modules.get("gevent._hub_local"), "get_hub_if_exists", lambda: None)()
    if hub is not None and _can_switch_to(hub):
        return _Gevent(hub)
    hub = getattr(getattr(sys.modules.get("eventlet.hubs"), "_threadlocal", None), "hub", None)
    if hub is not None and _can_switch_to(hub.greenlet):
        return _Eventlet(hub)
    return None


def _can_switch_to(hub: object) -> bool:
    # The hub itself runs callbacks and signal handlers, and cannot wait for its own loop.
    return sys.modules["greenlet"].getcurrent() is not hub
