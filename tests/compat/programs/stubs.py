"""Stores the stub of an expired value in each kind of file, and shows what the stub replaces."""

import time
from pathlib import Path

from directories import HOUR_MS, start

import plasmid

KEY, VALUE = b"expired", b"only the stub of this value is stored"


def new_host(cluster: str, id: str, **options: object) -> plasmid.Host:
    return plasmid.Host(id, cluster=cluster, text=False, **options)


def exchange(caller: plasmid.Host, callee: plasmid.Host) -> None:
    stream, responder = caller.create_stream(mode="push-pull"), callee.exchange()
    while not (stream.finished and responder.finished):
        responder.receive(stream.transmit())
        stream.receive(responder.transmit())


def write(cluster: str, directory: Path) -> None:
    """Leave `state`, `snapshot` and the data directory `data`."""
    now_ms = time.time_ns() // 10**6
    writer = new_host(cluster, "writer")
    writer.tick(now_ms - HOUR_MS)
    writer.shared.set(KEY, VALUE, 1000)
    for tick_ms in range(now_ms - HOUR_MS, now_ms, 1000):
        writer.tick(tick_ms)
    with new_host(cluster, "keeper", state=plasmid.DurableState(directory / "state")) as keeper:
        keeper.tick(now_ms)
        exchange(writer, keeper)
        (directory / "snapshot").write_bytes(keeper.snapshot())
    with start(cluster, "keeper", directory / "data") as node:
        exchange(writer, node.host)
    for file in [directory / "state", directory / "snapshot", *directory.glob("data/*.keys")]:
        assert KEY in file.read_bytes(), file
        assert VALUE not in file.read_bytes(), file


def read(cluster: str, path: Path) -> dict[bytes, bytes]:
    """Return what remains at a peer with two older values, after a round with the stored state."""
    peer = new_host(cluster, "peer")
    peer.tick(time.time_ns() // 10**6 - 2 * HOUR_MS)
    peer.shared.update({KEY: b"older", b"other": b"older"})
    peer.tick()
    if path.is_dir():
        with start(cluster, "reader", path) as node:
            exchange(peer, node.host)
    else:
        with new_host(cluster, "keeper", state=plasmid.DurableState(path)) as host:
            host.tick()
            exchange(peer, host)
    return dict(peer.shared.items())
