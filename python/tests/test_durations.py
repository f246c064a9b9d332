"""Every duration takes a `timedelta`."""

import contextlib
import inspect
import re
import time
from collections.abc import Iterator
from datetime import timedelta
from typing import Any

import pytest
from common import connection
from public import PUBLIC, samples

import plasmid
from plasmid._native import _option_types

# `now_ms` is a point in time.
DURATION = re.compile(r"(?!now_ms).*(_ms|timeout|interval|expiry|ttl)")


def durations() -> Iterator[tuple[str, str, str]]:
    """Yield the class or function, the method (or ""), and the name of each duration."""
    for name, thing in PUBLIC.items():
        # Only the package `limits` calls the methods of a storage, with its own types.
        if name.endswith(("Storage", "Error")):
            continue
        for method, call in [("", thing), *inspect.getmembers(thing, inspect.isroutine)]:
            # Programs get these two iterators from methods, and do not call their constructors.
            if method.startswith("_") or call in (plasmid.Diffs, plasmid.Messages):
                continue
            # Some methods of built-in base classes have no signature.
            with contextlib.suppress(ValueError):
                names = list(inspect.signature(call).parameters)
                if name in ("Host", "Node") and {"options", "defaults"} & {*names}:
                    names += dict(_option_types(name))
                yield from ((name, method, one) for one in names if DURATION.fullmatch(one))


@pytest.fixture(scope="module")
def objects() -> Iterator[dict[str, Any]]:
    with samples(plasmid.new_secret()[:16]) as objects:
        yield objects


@pytest.mark.parametrize(("name", "method", "argument"), list(durations()))
async def test_every_duration_takes_a_timedelta(
    name: str, method: str, argument: str, objects: dict[str, Any], cluster: str
) -> None:
    async def call(duration: object) -> None:
        async with contextlib.AsyncExitStack() as stack, connection() as ((reader, writer), far):
            far[1].write_eof()
            owner = objects.get(name)
            if method == "leave":
                owner = stack.enter_context(plasmid.Node(cluster, listen=""))
            function = getattr(owner, method) if method else PUBLIC[name]
            host = plasmid.Host("a")
            known = {"host": host, "node": objects["Node"], "data": host.snapshot()}
            known |= {"reader": reader, "writer": writer, "cluster": cluster}
            arguments = {
                one.name: known.get(one.name, 1)
                for one in inspect.signature(function).parameters.values()
                if one.kind != one.VAR_KEYWORD
                if one.default is one.empty or one.name == "cluster"
            }
            # Nobody answers, so a wait can fail once it has accepted its arguments.
            with contextlib.suppress(TimeoutError, ConnectionError):
                result = function(**arguments | {argument: duration})
                if inspect.isawaitable(result):
                    await result

    await call(timedelta(seconds=0.001 if argument == "timeout" else 30))
    with pytest.raises(ValueError, match="expected a non-negative timedelta") as caught:
        await call(timedelta(microseconds=-1))
    assert caught.value.__notes__ == [f"while processing '{argument}'"]
    with pytest.raises(TypeError, match=r"not str: pass .* or a timedelta"):
        await call("1s")


@pytest.mark.parametrize(
    ("ttl", "ms"),
    [(timedelta(days=1, seconds=2, milliseconds=3), 86_402_003), (timedelta(microseconds=1), 1)],
)
def test_a_timedelta_is_rounded_up_to_milliseconds(ttl: timedelta, ms: int) -> None:
    host = plasmid.Host("a")
    host.tick(1000)
    host.set("k", "v", ttl)
    host.tick(1000 + ms - 1)
    assert "k" in host
    host.tick(1000 + ms)
    assert "k" not in host


def test_a_timeout_keeps_its_length() -> None:
    host, timeout = plasmid.Host("a"), timedelta(days=1, milliseconds=500)
    for reader in (host.messages(timeout=timeout), host.live("").diffs(timeout)):
        assert "timeout=86400.5" in repr(reader)
    start = time.monotonic()
    with pytest.raises(plasmid.TimedOutError):
        host.wait_seen(timeout=timedelta(milliseconds=50))
    assert time.monotonic() - start > 0.03
