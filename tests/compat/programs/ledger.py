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
    with (
        new_host(cluster, "keeper", state=plasmid.DurableState(directory / "state")) as keeper,
        start(cluster, "node", directory / "data") as node,
    ):
        keeper.tick()
        for host in [keeper, node.host]:
            exchange(absent, host)
        for host in [keeper, node.host]:
            host.shared.delete(b"deleted")
        deleter = new_host(cluster, "deleter")
        deleter.tick()
        for number in range(DELETES):
            deleter.shared[b"%d" % number] = b""
            deleter.shared.delete(b"%d" % number)
            if number % 10_000 == 9_999:
                exchange(deleter, keeper)
                exchange(deleter, node.host)
        (directory / "snapshot").write_bytes(keeper.snapshot())
    assert b"deleted" not in (directory / "snapshot").read_bytes()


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
