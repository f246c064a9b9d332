"""The options `push` and `read_only`, and pushes that asyncio drives."""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from types import SimpleNamespace

import pytest
from common import TIMEOUT, connection, open_files, until

import plasmid
from plasmid import Host
from plasmid.aio import Traffic, pull, serve, sync

# An interval that ends in no test, so that only the first round starts.
NEVER = 100 * TIMEOUT


def hosts() -> tuple[Host, Host]:
    return Host("a"), Host("b")


@pytest.mark.parametrize("method", ["create_stream", "exchange"])
def test_push_needs_many_rounds_and_a_bool(method: str) -> None:
    create = getattr(Host("a"), method)
    for options in ({}, {"one_round": True}):
        with pytest.raises(ValueError, match="pass one_round=False"):
            create(push=True, **options)
    with pytest.raises(TypeError, match="bool"):
        create(one_round=False, push="yes")


@asynccontextmanager
async def syncing(
    a: Host, b: Host, push: bool = True, interval: float = NEVER
) -> AsyncIterator[SimpleNamespace]:
    """Run `sync` on `a` and `serve` on `b`, and wait for the first round."""
    a["ready"] = b["ready"] = "yes"
    traffic = Traffic()
    async with connection() as (near, far), asyncio.TaskGroup() as group:
        tasks = [
            group.create_task(sync(a, *near, interval=interval)),
            group.create_task(serve(b, *far, push=push, traffic=traffic)),
        ]
        await arrives(a, b, "ready", "yes")
        await arrives(b, a, "ready", "yes")
        yield SimpleNamespace(transport=near[1].transport, served=traffic)
        for task in tasks:
            task.cancel()


async def arrives(writer: Host, reader: Host, key: str | int, value: str | None) -> None:
    await until(lambda: reader.get(key, participant=writer.id) == value)


async def test_asyncio_sends_every_kind_of_write_at_once() -> None:
    a, b = hosts()
    async with syncing(a, b):
        for writer, reader in ((a, b), (b, a)):
            for value in ("1", "2", os.urandom(200_000).hex(), "3"):
                writer["k"] = value
                await arrives(writer, reader, "k", value)
            del writer["k"]
            await arrives(writer, reader, "k", None)
            await asyncio.to_thread(writer.shared.set, "last", writer.id)
            await until(lambda: a.shared.get("last") == b.shared.get("last"))


async def test_asyncio_sends_a_durable_write_of_another_thread(tmp_path: Path) -> None:
    with Host("a", state=plasmid.DurableState(tmp_path / "a")) as a:
        b = Host("b")
        async with syncing(a, b):
            for value in "123":
                await asyncio.to_thread(a.set, "k", value)
                await arrives(a, b, "k", value)


async def test_sync_uses_rounds_with_a_peer_without_push() -> None:
    a, b = hosts()
    async with syncing(a, b, push=False, interval=0.01):
        a["k"], b["k"] = "of a", "of b"
        await arrives(a, b, "k", "of a")
        await arrives(b, a, "k", "of b")


async def test_writes_for_a_peer_that_does_not_read_wait_in_the_state() -> None:
    a, b = hosts()
    async with syncing(a, b) as link:
        link.transport.pause_reading()
        for _ in range(1000):
            b["k"] = os.urandom(5000).hex()
            for _ in range(5):
                await asyncio.sleep(0)
        assert 50_000 < link.served.bytes_out < 500_000
        # The other direction still works.
        a["k"] = "of a"
        await arrives(a, b, "k", "of a")
        link.transport.resume_reading()
        await arrives(b, a, "k", b["k"])
        assert link.served.bytes_out < 500_000


async def test_two_peers_that_both_fill_the_connection_do_not_block_each_other() -> None:
    a, b = hosts()
    async with syncing(a, b):
        for key in range(200):
            a[key], b[key] = os.urandom(5000).hex(), os.urandom(5000).hex()
        await arrives(a, b, 199, a[199])
        await arrives(b, a, 199, b[199])


async def test_cancelling_leaves_no_task_and_no_descriptor() -> None:
    a, b = hosts()
    before = open_files(), asyncio.all_tasks()
    async with syncing(a, b):
        assert len(open_files()) > len(before[0]) + 2
    assert (open_files(), asyncio.all_tasks()) == before


async def test_both_calls_return_when_the_peer_closes() -> None:
    a, b = hosts()
    b["k"] = "v"
    async with connection() as (near, far):
        both = asyncio.gather(sync(a, *near, interval=NEVER), serve(b, *far, push=True))
        await arrives(b, a, "k", "v")
        near[1].write_eof()
        far[1].write_eof()
        assert list(await both) == [None, None]


async def test_errors_are_raised_as_they_are() -> None:
    a, b = hosts()
    async with connection() as (near, far):
        far[1].write_eof()
        with pytest.raises(ConnectionError, match="before the round was complete"):
            await sync(a, *near)
    async with connection() as (near, far):
        with pytest.raises(TimeoutError):
            await sync(a, *near, interval=0.01, round_timeout=0.02)
    async with connection() as (near, far):
        near[1].write(b"GET / HTTP/1.1\r\n")
        with pytest.raises(plasmid.DecodeError):
            await serve(b, *far, push=True)
    async with connection() as (near, far):
        asyncio.get_running_loop().call_later(0.01, b.close)
        with pytest.raises(plasmid.ClosedError):
            await serve(b, *far, push=True)


async def test_sync_refuses_bad_arguments() -> None:
    a, b = hosts()
    async with connection() as (near, far):
        for interval in (0, -1, float("nan")):
            with pytest.raises(ValueError, match="interval must be positive"):
                await sync(a, *near, interval=interval)
        with pytest.raises(ValueError, match="round_timeout must exceed interval"):
            await sync(a, *near, round_timeout=1)
        served = asyncio.create_task(serve(b, *far, push=True))
        await pull(a, *near)
        with pytest.raises(ValueError, match="pull has used this one"):
            await sync(a, *near)
        near[1].write_eof()
        await served


async def test_asyncio_pushes_only_towards_a_follower() -> None:
    host, follower = Host("host"), Host("follower")
    host["color"], host.shared["sale"] = "red", "on"
    follower["shape"], follower.shared["extra"] = "round", "1"
    async with connection() as (near, far), asyncio.TaskGroup() as group:
        following = group.create_task(sync(follower, *near, interval=NEVER))
        group.create_task(serve(host, *far, push=True, read_only=True))
        await until(lambda: follower.get("color", participant="host") == "red")
        follower.shared["sale"], host["color"] = "off", "green"
        await until(lambda: follower.get("color", participant="host") == "green")
        following.cancel()
        # `serve` returns when it has read everything that the follower has sent.
        near[1].write_eof()
    assert (host.participants(), dict(host.shared)) == (["host"], {"sale": "on"})
