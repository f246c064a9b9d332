"""The writes and direct reads of a worker."""

import itertools
import random
import time

from events import BatchRead, Read, Recorder, StoreFailed, Waited, Write, Wrote
from values import (
    LONG_TTL_MS,
    MAX_KEY_BYTES,
    MAX_SHORT_TTL_MS,
    VALUE_BYTES,
    label_of,
    labels,
    padded,
)

import plasmid

# All processes write these keys.
HOT = [f"w/hot/{number}" for number in range(4)]
# A key with one of these prefixes is written once, and any process deletes it. A lease has a TTL.
ONCE, LEASE = "w/once/", "w/lease/"
# Processes delete such keys while there are more than this.
MAX_ONCE = 60


class Workload:
    """`owner` is part of the names of own keys, so that a name identifies its map."""

    def __init__(self, node: plasmid.Node, record: Recorder, owner: str) -> None:
        self.node, self.record, self.own = node, record, f"w/own/{owner}/"
        self.numbers = itertools.count(1)
        self.once = node.shared.live(ONCE), node.shared.live(LEASE)

    def write(
        self,
        changes: dict[str, int | None],
        is_shared: bool = True,
        ttl_ms: int | None = None,
        exceeds: str | None = None,
    ) -> dict[str, str | None] | None:
        """Give each key a new value of some size, or delete it. Return the values, if it works."""
        number = next(self.numbers)
        name = f"{self.record.process}.{number}"
        named = {key: None if size is None else f"{name}.{size}" for key, size in changes.items()}
        values = {key: label and padded(label, changes[key]) for key, label in named.items()}
        self.record(Write(number, named, is_shared, ttl_ms, exceeds))
        try:
            self.apply(values, self.node.shared if is_shared else self.node.host, ttl_ms)
        except plasmid.LimitError as error:
            self.record(Wrote(number, refused_by=error.limit))
            return None
        except plasmid.StoreError as error:
            self.record(StoreFailed(str(error)))
            return None
        self.record(Wrote(number))
        return values

    @staticmethod
    def apply(
        values: dict[str, str | None], target: plasmid.SharedMap | plasmid.Host, ttl_ms: int | None
    ) -> None:
        if len(values) > 1:
            with target.batch() as batch:
                for key, value in values.items():
                    batch.delete(key) if value is None else batch.set(key, value)
        else:
            [(key, value)] = values.items()
            target.delete(key) if value is None else target.set(key, value, ttl_ms)

    def new_key(self, prefix: str) -> str:
        return f"{prefix}{self.record.process}.{next(self.numbers)}"

    def read(self, key: str) -> None:
        since = time.time()
        self.record(Read("get", key, label_of(self.node.shared.get(key)), since))

    def wait_seen(self, peers: int, timeout: float) -> bool:
        since = time.time()
        try:
            self.node.wait_seen(peers=peers, timeout=timeout)
            is_confirmed = True
        except (TimeoutError, plasmid.LimitError):
            is_confirmed = False
        self.record(Waited(since, timeout, peers, is_confirmed))
        return is_confirmed

    def add_keys(self, count: int, size: int = 0, ttl_ms: int | None = None) -> None:
        for _ in range(count):
            self.write({self.new_key(LEASE if ttl_ms else ONCE): size}, ttl_ms=ttl_ms)

    def add_deletes(self, count: int) -> None:
        for _ in range(count):
            key = self.new_key(ONCE)
            self.write({key: 0})
            self.write({key: None})

    def delete_leases(self) -> None:
        for key in self.once[1].copy():
            self.write({key: None})

    # A thread of the worker repeats each of the following steps.

    def shared_step(self, rng: random.Random) -> None:
        size = rng.choices([0, 500, VALUE_BYTES], [95, 4.5, 0.5])[0]
        match rng.choices(["hot", "once", "lease", "reap", "exceed"], [40, 15, 10, 33, 2])[0]:
            case "hot":
                key = rng.choice(HOT)
                short = rng.randint(20, MAX_SHORT_TTL_MS)
                size, ttl_ms = rng.choice([(size, None), (size, None), (size, short), (None, None)])
                self.write({key: size}, ttl_ms=ttl_ms)
                self.read(key)
            case "once":
                self.write({self.new_key(ONCE).ljust(rng.choice([0, MAX_KEY_BYTES]), "-"): size})
            case "lease":
                self.write({self.new_key(LEASE): 0}, ttl_ms=LONG_TTL_MS)
            case "reap":
                keys = [key for view in self.once for key in view.copy()]
                if len(keys) > MAX_ONCE:
                    self.write({rng.choice(keys): None})
            case "exceed" if rng.random() < 0.5:
                self.write({rng.choice(HOT): VALUE_BYTES + 1}, exceeds="value_bytes")
            case "exceed":
                key = self.new_key(ONCE).ljust(MAX_KEY_BYTES + 1, "-")
                self.write({key: 0}, exceeds="key_bytes")

    def own_step(self, rng: random.Random) -> None:
        key = f"{self.own}{rng.randrange(4)}"
        match rng.choices(["set", "delete", "ttl", "batch", "compact"], [30, 15, 10, 43, 2])[0]:
            case "set":
                self.write({key: 0}, is_shared=False)
            case "delete":
                self.write({key: None}, is_shared=False)
            case "ttl":
                self.write({key: 0}, is_shared=False, ttl_ms=rng.randint(20, MAX_SHORT_TTL_MS))
            case "batch":
                sizes = [0, rng.choice([0, 2000]), rng.choice([0, None])]
                batch = {f"{self.own}batch/{at}": size for at, size in enumerate(sizes)}
                self.write(batch, is_shared=False)
            case "compact":
                try:
                    self.node.host.compact()
                except plasmid.StoreError as error:
                    self.record(StoreFailed(str(error)))

    def wait_step(self, rng: random.Random) -> None:
        self.wait_seen(rng.choice([1, 2, 3]), rng.choice([0.05, 0.5]))

    def read_step(self, rng: random.Random) -> None:
        self.read(rng.choice(HOT))
        member = rng.choice([self.node.id, *(member.id for member in self.node.members())])
        self.record(BatchRead(batch_keys(labels(self.node.host.items(member)))))


def batch_keys(keys: dict[str, str]) -> dict[str, str]:
    return {key: label for key, label in keys.items() if "/batch/" in key}
