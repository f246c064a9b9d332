"""Gossip over your own asyncio streams or UDP socket. A `plasmid.Node` needs only the waits.

`gossip` runs a whole cluster on a UDP socket. On a stream, one peer starts the rounds:

    reader, writer = await asyncio.open_connection("10.0.0.7", 7946)
    await plasmid.aio.pull(host, reader, writer)  # the host now has everything that its peer had

The peer answers with `serve`:

    async def answer(reader, writer):
        await plasmid.aio.serve(host, reader, writer)

    await asyncio.start_server(answer, port=7946)

To send each write at once, call `sync` instead of `pull`, and pass `push=True` to `serve`.

Messages are handled in the event loop. Applying a message blocks the loop for a few milliseconds
per megabyte.

Call `host.tick()` about once a second. If the host has a file (`plasmid.DurableState`), this and
every write can wait for the disk. So call them in a thread: `await asyncio.to_thread(host.tick)`.
"""

from ._connection import Traffic, pull, serve, sync
from ._ready import wait_ready
from ._seen import wait_seen
from ._udp import gossip, gossip_from_env

__all__ = [
    "Traffic",
    "gossip",
    "gossip_from_env",
    "pull",
    "serve",
    "sync",
    "wait_ready",
    "wait_seen",
]
