"""Read-only exchanges: the peer gets the state, and changes nothing."""

import asyncio
import socket
from contextlib import suppress

import pytest
from common import TIMEOUT, observable_state, pump, until

import plasmid
from plasmid import Host
from plasmid.aio import serve, sync


def hosts(follower_id: str = "follower") -> tuple[Host, Host]:
    """Return a host and a follower. The follower has newer writes, and a higher generation."""
    host, follower = Host("host"), Host(follower_id)
    host["color"], host.shared["sale"] = "red", "on"
    while follower.generation <= host.generation:
        follower.renew()
    follower["color"], follower["shape"], follower.shared["extra"] = "blue", "round", "1"
    return host, follower


def protected(host: Host) -> tuple[object, ...]:
    """Return everything that a follower must not change."""
    return observable_state(host), dict(host.shared), host.generation, host.acked_by(1)


def run_two_rounds(host: Host, follower: Host, read_only: bool) -> None:
    """The second round shows the host what the follower has received."""
    stream = follower.create_stream(one_round=False, mode="push-pull")
    exchange = host.exchange(one_round=False, read_only=read_only)
    for _ in range(2):
        stream.gossip()
        pump(stream, exchange)


@pytest.mark.parametrize("read_only", [True, False])
def test_a_follower_gets_the_state_and_changes_nothing(read_only: bool) -> None:
    host, follower = hosts()
    before = protected(host)
    run_two_rounds(host, follower, read_only)
    assert (follower.get("color", participant="host"), follower.shared["sale"]) == ("red", "on")
    assert (protected(host) == before) == read_only
    assert (host.acked_by(1) == 0) == read_only


@pytest.mark.parametrize("read_only", [True, False])
def test_a_follower_with_the_id_of_the_host_changes_nothing(read_only: bool) -> None:
    host, follower = hosts("host")
    before = protected(host)
    with suppress(plasmid.Error):
        run_two_rounds(host, follower, read_only)
    assert (protected(host) == before) == read_only


def test_read_only_needs_a_bool() -> None:
    with pytest.raises(TypeError, match="bool"):
        Host("a").exchange(read_only="no")  # type: ignore[arg-type]


async def test_asyncio_pushes_only_towards_a_follower() -> None:
    host, follower = hosts()
    near, far = [await asyncio.open_connection(sock=one) for one in socket.socketpair()]
    async with asyncio.timeout(TIMEOUT), asyncio.TaskGroup() as group:
        following = group.create_task(sync(follower, *near, interval=100 * TIMEOUT))
        group.create_task(serve(host, *far, push=True, read_only=True))
        await until(lambda: follower.get("color", participant="host") == "red")
        follower.shared["sale"], host["color"] = "off", "green"
        await until(lambda: follower.get("color", participant="host") == "green")
        following.cancel()
        # `serve` returns when it has read everything that the follower has sent.
        near[1].write_eof()
    for _, writer in (near, far):
        writer.close()
        await writer.wait_closed()
    assert (host.participants(), dict(host.shared)) == (["host"], {"sale": "on"})
