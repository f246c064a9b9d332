"""Finds the event loop of gevent or eventlet, which they call the hub. It imports neither."""

import contextlib
import sys
from collections.abc import Callable

# Sleeps until a descriptor is readable, for at most some seconds. Other greenlets run meanwhile.
Sleep = Callable[[int | None, float], None]


class _ElapsedError(Exception):
    """Ends a sleep. A timeout of the program has another class, and so passes through."""


def find_sleep() -> Sleep | None:
    """Return the way to sleep in this thread's hub, or None if no other greenlet can run.

    Only a thread with a hub has other greenlets, whether or not the program has patched anything.
    The public functions of both libraries would create a hub in order to return it.
    """
    if "greenlet" not in sys.modules:
        return None
    hub = getattr(sys.modules.get("gevent._hub_local"), "get_hub_if_exists", lambda: None)()
    if hub is not None and _can_switch_to(hub):
        return _sleep_in_gevent
    hub = getattr(getattr(sys.modules.get("eventlet.hubs"), "_threadlocal", None), "hub", None)
    if hub is not None and _can_switch_to(hub.greenlet):
        return _sleep_in_eventlet
    return None


def _can_switch_to(hub: object) -> bool:
    # The hub itself runs callbacks and signal handlers, and cannot wait for its own loop.
    return sys.modules["greenlet"].getcurrent() is not hub


def _sleep_in_gevent(descriptor: int | None, seconds: float) -> None:
    if descriptor is None:
        sys.modules["gevent"].sleep(seconds)
        return
    with contextlib.suppress(_ElapsedError):
        sys.modules["gevent._hub_primitives"].wait_read(descriptor, seconds, _ElapsedError())


def _sleep_in_eventlet(descriptor: int | None, seconds: float) -> None:
    if descriptor is None:
        sys.modules["eventlet"].sleep(seconds)
        return
    with contextlib.suppress(_ElapsedError):
        trampoline = sys.modules["eventlet.hubs"].trampoline
        trampoline(descriptor, read=True, timeout=seconds, timeout_exc=_ElapsedError)
