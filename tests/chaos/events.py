"""The events of a history, and their files. All times come from the wall clock of one machine."""

import json
import os
import time
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

# The keys of the workload have this prefix. The history has every write of such a key.
WORKLOAD = "w/"
# The prefix of its totals.
TOTALS = "totals/"

# Keys and the labels of their values. A label names the write, and has none of its padding.
Keys = dict[str, str]


@dataclass(kw_only=True)
class Event:
    at: float = field(default_factory=time.time)
    # The number of the process that the event is about, or 0.
    process: int = 0


@dataclass
class Broken(Event):
    """A worker or the controller has seen a broken promise, which nothing in a history excuses."""

    text: str


# The events that a worker records.


@dataclass
class Started(Event):
    """The constructor has returned, and the node has these shared and own keys."""

    keys: Keys


@dataclass
class Ready(Event):
    """`wait_ready` has returned, and the node has these shared keys."""

    keys: Keys


@dataclass
class Write(Event):
    """A write begins. None deletes a key. Several changes are a batch."""

    number: int
    changes: dict[str, str | None]
    is_shared: bool = True
    ttl_ms: int | None = None
    # The limit that the write exceeds on purpose.
    exceeds: str | None = None


@dataclass
class Wrote(Event):
    """The write has returned, or a limit has refused it. Other writes may or may not count."""

    number: int
    refused_by: str | None = None


@dataclass
class Read(Event):
    """A read of `source`, which is "get" or "feed". It has begun at `since`."""

    source: str
    key: str
    value: str | None
    since: float


@dataclass
class BatchRead(Event):
    """One read has shown these keys of the batches of one member."""

    keys: Keys


@dataclass
class Listening(Event):
    """The process has started its reader of messages."""


@dataclass
class Said(Event):
    """A broadcast has returned. It has begun at `at`, when the node had this id."""

    id: str
    number: int


@dataclass
class Heard(Event):
    """The reader has got a message of the process `writer`, or a gap if that is 0."""

    sender: str
    writer: int
    number: int


@dataclass
class Adding(Event):
    """An add to a total begins."""

    name: str
    amount: int


@dataclass
class Added(Event):
    """The add has returned this total."""

    name: str
    amount: int
    total: int


@dataclass
class Counted(Event):
    """The process has read all totals."""

    totals: dict[str, int]


@dataclass
class MemberChange(Event):
    kind: str
    member: str


@dataclass
class Waited(Event):
    """`wait_seen` has returned or timed out."""

    since: float
    timeout: float
    peers: int
    is_confirmed: bool


@dataclass
class Closed(Event):
    """`close` has returned without an error."""

    since: float


@dataclass
class Calm(Event):
    """No thread of the process was frozen, busy or waiting for a processor during this time."""

    since: float


@dataclass
class StoreFailed(Event):
    text: str


@dataclass
class Logged(Event):
    text: str


# The events that the controller records.


@dataclass
class Spawned(Event):
    slot: str
    machine: str
    build: str
    id: str | None
    options: dict[str, Any]
    is_script: bool = False


@dataclass
class Ended(Event):
    """The process was told to end at `since`."""

    since: float
    status: int
    expected_status: int
    stderr: str = ""


@dataclass
class Disturbed(Event):
    """A fault may cut these slots off from all others, until the next checkpoint."""

    fault: str
    slots: list[str]


@dataclass
class Confirmation(Event):
    """`wait_seen` has confirmed a write, and `holders` other nodes have it just afterwards."""

    peers: int
    holders: int


@dataclass
class Restored(Event):
    """A lone node has opened a backup, which must have the state at `since`."""

    since: float
    # The data directory that was copied, or None for an export.
    store: str | None
    keys: Keys
    totals: dict[str, int]


@dataclass
class Dump(Event):
    """The state of a process while no process writes. All dumps of a checkpoint have one time."""

    id: str
    # The node publishes no address that its machine has lost. It can have only the loopback
    # address, because it learns the others from its connections with other machines.
    has_current_address: bool
    # Whether the node listens at an address to which a seed leads.
    is_seed: bool
    # The shared keys, the own keys of each member, and the state of each member.
    shared: Keys
    own: dict[str, Keys]
    members: dict[str, str]
    # The same three parts, as each reader of the feed has built them.
    mirrors: dict[str, dict[str, Any]]
    # The shared keys and the keys of live members, as the differences of live views give them.
    shared_view: Keys
    own_view: dict[str, Keys]
    # The number of shared keys that all nodes must have, although the history leaves them out.
    ballast: int
    stats: dict[str, int]
    descriptors: int
    threads: int
    resident_bytes: int
    # The totals, and the span in which each ends by the node's clock.
    totals: dict[str, int]
    ends: dict[str, tuple[float, float]]


KINDS = {kind.__name__: kind for kind in Event.__subclasses__()}


class Recorder:
    """Appends events to a file. Each takes one system call, so a kill loses no earlier one."""

    def __init__(self, path: Path, process: int = 0) -> None:
        self.file = os.open(path, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o644)
        self.process = process

    def __call__(self, event: Event) -> None:
        event.process = event.process or self.process
        os.write(self.file, json.dumps([type(event).__name__, vars(event)]).encode() + b"\n")


def load(path: Path) -> Iterator[Event]:
    with path.open() as lines:
        for line in lines:
            if line.endswith("\n"):
                kind, fields = json.loads(line)
                yield KINDS[kind](**fields)
