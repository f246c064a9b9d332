"""A member of a cluster over UDP. It prints writes, failures and departures until a signal comes.

Usage: PLASMID_SECRETS=... [PLASMID_ID=...] udp.py ADDRESS SEED[,SEED...] [FILE]

ADDRESS is where the others reach this member, such as 10.0.0.7:9001, [fd00::7]:9001 or db1:9001.
Give all members the same seeds: the addresses of two or three of them.
FILE becomes the key "file". Without PLASMID_ID, the member gets a new id at each start.
"""

import asyncio
import signal
import socket
import sys
from contextlib import suppress
from pathlib import Path

import plasmid


def open_socket(name: str) -> tuple[socket.socket, str]:
    """Return a socket that listens at "NAME:PORT" or "[IPV6]:PORT", and its numeric address."""
    machine, _, port = name.rpartition(":")
    found = socket.getaddrinfo(machine.strip("[]"), port, type=socket.SOCK_DGRAM)
    family, *_, own = found[0]
    address = f"[{own[0]}]:{port}" if family == socket.AF_INET6 else f"{own[0]}:{port}"
    udp = socket.socket(family, socket.SOCK_DGRAM)
    # Debian resolves the machine's own name to 127.0.1.1, which other machines cannot reach.
    udp.bind(("0.0.0.0", own[1]) if own[0] == "127.0.1.1" != machine else own)
    return udp, address


async def serve(gossiper: plasmid.Gossiper[bytes], path: str | None) -> None:
    """Wait until the host has the state of its cluster. Then publish and print until cancelled."""
    await plasmid.aio.wait_ready(gossiper)
    gossiper.host["load"] = 17
    if path:
        gossiper.host["file"] = await asyncio.to_thread(Path(path).read_bytes)

    output = sys.stdout.buffer
    async for change in plasmid.Changes(gossiper.host):
        if change.kind == "set":
            output.write(b"%s: %s is %s\n" % (change.participant, change.key, change.value))
        elif change.kind == "fail":
            output.write(b"%s: failed\n" % change.participant)
        elif change.kind == "leave":
            output.write(b"%s: left\n" % change.participant)
        output.flush()


async def main(name: str, seeds: str, path: str | None = None) -> None:
    udp, address = await asyncio.to_thread(open_socket, name)
    async with plasmid.aio.gossip_from_env(
        udp, cluster="shop", advertise=address, seeds=[seeds], encoding="bytes"
    ) as gossiper:
        serving, loop = asyncio.create_task(serve(gossiper, path)), asyncio.get_running_loop()
        for number in signal.SIGINT, signal.SIGTERM:
            signal.signal(number, lambda *_: loop.call_soon_threadsafe(serving.cancel))
        with suppress(asyncio.CancelledError):
            await serving


if __name__ == "__main__":
    if len(sys.argv) not in (3, 4):
        sys.exit(__doc__)
    asyncio.run(main(*sys.argv[1:]))
