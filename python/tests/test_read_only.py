"""Read-only exchanges: the peer gets the state, and changes nothing."""

import asyncio
import socket

import pytest
from common import TIMEOUT, until

from plasmid import Host
from plasmid.aio import serve, sync


def test_read_only_needs_a_bool() -> None:
    with pytest.raises(TypeError, match="bool"):
        Host("a").exchange(read_only="no")  # type: ignore[arg-type]


async def test_asyncio_pushes_only_towards_a_follower() -> None:
    host, follower = Host("host"), Host("follower")
    host["color"], host.shared["sale"] = "red", "on"
    follower["shape"], follower.shared["extra"] = "round", "1"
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
