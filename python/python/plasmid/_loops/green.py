"""Waits in the event loop of gevent or eventlet, which they call the hub. It loads neither."""

import contextlib
import importlib
import sys
from collections.abc import Callable
from typing import Protocol

from .._native import _Tickets
from .tickets import numbers, tickets_of

# The longest time for which the courier outlasts the last wait.
_COURIER_SECONDS = 0.5


class _ElapsedError(Exception):
    """Ends a sleep. A timeout of the program has another class, and so passes through."""


class _Semaphore(Protocol):
    def acquire(self, *, timeout: float) -> bool: ...
    def release(self) -> object: ...


# The waits of each hub that has a courier, by the numbers of their tickets.
_waits_of: dict[_Tickets, dict[int, _Semaphore]] = {}


class Hub:
    """A hub. One greenlet, the courier, polls its tickets, and wakes the greenlets that wait."""

    def __init__(self, hub: object) -> None:
        self._hub = hub

    def next_ticket(self) -> tuple[_Tickets, int]:
        return tickets_of(self._hub), next(numbers)

    def wait(self, tickets: _Tickets, number: int, seconds: float) -> None:
        """Sleep until the ticket is posted, for at most some seconds."""
        if tickets not in _waits_of:
            self._spawn(lambda: self._carry(tickets))
            _waits_of[tickets] = {}
        waits = _waits_of[tickets]
        semaphore = waits[number] = self._new_semaphore()
        try:
            semaphore.acquire(timeout=seconds)
        finally:
            del waits[number]

    def _carry(self, tickets: _Tickets) -> None:
        waits = _waits_of[tickets]
        try:
            while waits:
                with contextlib.suppress(_ElapsedError):
                    self._poll(tickets.descriptor(), _COURIER_SECONDS)
                for number in tickets.take():
                    # The wait may be over.
                    if number in waits:
                        waits[number].release()
        finally:
            del _waits_of[tickets]

    def sleep(self, seconds: float) -> None:
        raise NotImplementedError

    def _poll(self, descriptor: int, seconds: float) -> None:
        raise NotImplementedError

    def _spawn(self, run: Callable[[], None]) -> None:
        raise NotImplementedError

    def _new_semaphore(self) -> _Semaphore:
        raise NotImplementedError


class _Gevent(Hub):
    def sleep(self, seconds: float) -> None:
        sys.modules["gevent"].sleep(seconds)

    def _poll(self, descriptor: int, seconds: float) -> None:
        sys.modules["gevent._hub_primitives"].wait_read(descriptor, seconds, _ElapsedError())

    def _spawn(self, run: Callable[[], None]) -> None:
        sys.modules["gevent"].spawn_raw(run)

    def _new_semaphore(self) -> _Semaphore:
        semaphore: _Semaphore = importlib.import_module("gevent.lock").Semaphore(0)
        return semaphore


class _Eventlet(Hub):
    def sleep(self, seconds: float) -> None:
        sys.modules["eventlet"].sleep(seconds)

    def _poll(self, descriptor: int, seconds: float) -> None:
        trampoline = sys.modules["eventlet.hubs"].trampoline
        trampoline(descriptor, read=True, timeout=seconds, timeout_exc=_ElapsedError)

    def _spawn(self, run: Callable[[], None]) -> None:
        sys.modules["eventlet"].spawn_n(run)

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
