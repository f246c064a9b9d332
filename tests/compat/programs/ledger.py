"""Stores so many deletes that only the ledger knows the first one, and offers its old value."""

from pathlib import Path

from directories import start
from stubs import exchange, new_host

import plasmid

# A host remembers 65,536 deletes.
DELETES = 70_000


def write(cluster: str, directory: Path) -> None:
    """Leave `state`, `snapshot`, the data directory `data`, and the snapshot of an absent peer."""
    absent = new_host(cluster, "absent")
    absent.tick()
    absent.shared.update({b"deleted": b"old", b"kept": b"old"})
    (directory / "absent").write_bytes(absent.snapshot())
    state = plasmid.DurableState(directory / "state", relaxed=True)
    with new_host(cluster, "keeper", state=state) as keeper:
        keeper.tick()
        delete_many(absent, keeper)
        (directory / "snapshot").write_bytes(keeper.snapshot())
    with start(cluster, "keeper", directory / "data", relaxed=True) as node:
        delete_many(plasmid.Host.restore(absent.snapshot(), cluster=cluster), node.host)


def delete_many(source: plasmid.Host, host: plasmid.Host) -> None:
    stream, responder = host.create_stream(mode="pull"), source.exchange()
    while not stream.finished:
        responder.receive(stream.transmit())
        stream.receive(responder.transmit())
    host.shared.delete(b"deleted")
    for number in range(DELETES):
        host.shared.delete(b"%d" % number)


def read(cluster: str, path: Path) -> dict[bytes, bytes]:
    """Return the keys of the stored state, after a round with the absent peer."""
    snapshot = (path.parent / "absent").read_bytes()
    absent = plasmid.Host.restore(snapshot, cluster=cluster, text=False)
    absent.tick()
    absent.shared[b"new"] = b"new"
    if path.is_dir():
        with start(cluster, "reader", path) as node:
            exchange(absent, node.host)
            return dict(node.shared.items())
    with new_host(cluster, "keeper", state=plasmid.DurableState(path)) as host:
        host.tick()
        exchange(absent, host)
        return dict(host.shared.items())
