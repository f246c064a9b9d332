"""The limits of the shared map: how to get just below each, and how to cross it."""

from collections.abc import Callable
from dataclasses import dataclass, field

from cluster import Cluster, each
from observe import paused
from process import Process
from values import LONG_TTL_MS, VALUE_BYTES

# These two limits are options, so the test lowers them.
SHARED_KEYS = 1000
STATE_BYTES = 2 << 20
# These two are fixed. The first applies to deletes, and to keys with a TTL.
REMEMBERED = 65_536
LEDGER = 8192

# The ballast ends this many entries below a limit, and the workload then adds twice as many.
MARGIN = 200


@dataclass(frozen=True)
class Limit:
    fill: Callable[[Cluster], None]
    cross: Callable[[Cluster], None]
    # Makes room again, if the nodes cannot agree without it.
    relieve: Callable[[Cluster], None] = lambda _: None
    options: dict[str, int] = field(default_factory=dict)


def bulk(cluster: Cluster, method: str, numbers: range, *arguments: object) -> None:
    """Let the first process write ballast, and wait until all others have it."""
    writer, *others = cluster.running()
    for first in range(0, len(numbers), 4096):
        writer.call(f"ballast.{method}", numbers[first : first + 4096], *arguments)
        writer.call("node.wait_seen", None, len(others))


def share(cluster: Cluster, method: str, *arguments: object) -> None:
    """Let all processes together make twice `MARGIN` writes of the workload."""
    awake = cluster.awake()
    count = 2 * MARGIN // len(awake) + 1
    each(lambda process: process.call(f"work.{method}", count, *arguments), awake)


def fill_keys(cluster: Cluster) -> None:
    bulk(cluster, "set", range(SHARED_KEYS - MARGIN))


def cross_keys(cluster: Cluster) -> None:
    share(cluster, "add_keys")
    # A node counts only the keys that it has, so one must reach the limit by itself.
    cluster.awake()[0].call("work.add_keys", 2 * MARGIN)


BYTES_BALLAST = range(STATE_BYTES * 3 // 4 // VALUE_BYTES)


def fill_bytes(cluster: Cluster) -> None:
    # Expired values must leave all of the room.
    bulk(cluster, "set_expiring", BYTES_BALLAST, 1, VALUE_BYTES)
    bulk(cluster, "set", BYTES_BALLAST, VALUE_BYTES)


def cross_bytes(cluster: Cluster) -> None:
    # A full node also refuses the cards and the own keys of other members.
    cluster.disturb("state_bytes", cluster.layout.slots)
    share(cluster, "add_keys", 200)
    cluster.awake()[0].call("work.add_keys", STATE_BYTES // 4 // VALUE_BYTES + 4, VALUE_BYTES)


def relieve_bytes(cluster: Cluster) -> None:
    each(lambda process: process.call("ballast.delete", BYTES_BALLAST), cluster.running())


def fill_deletes(cluster: Cluster) -> None:
    with paused(cluster):
        bulk(cluster, "delete", range(REMEMBERED - MARGIN))


def fill_ttl_keys(cluster: Cluster, count: int = REMEMBERED, live: int = 1) -> None:
    """Leave leases and their deletes in the files, where they are the first to be forgotten."""
    # A file is rewritten when it has doubled. These values outweigh 100,000 small records.
    bulk(cluster, "set", range(150), VALUE_BYTES)
    for process in cluster.mortal():
        cluster.end([process], Process.close)
        cluster.start([process.slot])
        cluster.latest[process.slot].call("node.wait_ready")
    cluster.running()[0].call("work.add_keys", 20, 0, LONG_TTL_MS)
    with paused(cluster):
        # These keys keep a lease and its delete apart, so that a replay would show the lease.
        bulk(cluster, "set_expiring", range(-8192, 0), 1)
        cluster.running()[0].call("work.delete_leases")
        if live == 1:
            # Expired keys must not keep these from a new node.
            cluster.running()[0].call("work.add_keys", 5, 0, LONG_TTL_MS)
        bulk(cluster, "set_expiring", range(live), LONG_TTL_MS)
        bulk(cluster, "set_expiring", range(live, count - MARGIN), 1)


def fill_live_ttl_keys(cluster: Cluster) -> None:
    fill_ttl_keys(cluster, 2 * REMEMBERED, live=2 * REMEMBERED - MARGIN)


def cross_ttl_keys(cluster: Cluster) -> None:
    share(cluster, "add_keys", 0, 500)


def fill_ledger(cluster: Cluster) -> None:
    with paused(cluster):
        cluster.running()[0].call("ballast.set_by_scripts", LEDGER + MARGIN)
        bulk(cluster, "delete", range(LEDGER - MARGIN))


def cross_ledger(cluster: Cluster) -> None:
    cluster.awake()[0].call("ballast.delete", range(LEDGER - MARGIN, LEDGER + MARGIN))


LIMITS = {
    "shared_keys": Limit(fill_keys, cross_keys, options={"shared_keys": SHARED_KEYS}),
    "state_bytes": Limit(fill_bytes, cross_bytes, relieve_bytes, {"state_bytes": STATE_BYTES}),
    "deletes": Limit(fill_deletes, lambda cluster: share(cluster, "add_deletes")),
    "ttl_keys": Limit(fill_ttl_keys, cross_ttl_keys),
    "live_ttl_keys": Limit(fill_live_ttl_keys, cross_ttl_keys, options={"ttl_keys": 200_000}),
    "ledger": Limit(fill_ledger, cross_ledger),
}
