"""The history of a run, with the indexes that checkers share."""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from itertools import groupby
from math import inf
from pathlib import Path
from typing import Self, TypeVar

from events import Calm, Disturbed, Dump, Ended, Event, Spawned, Write, Wrote, load
from plan import Plan

Kind = TypeVar("Kind", bound=Event)

# Writes of two processes count as concurrent unless this many seconds lie between them.
CLOCK_MARGIN = 0.01
# A doubt that a fault has raised can end in a verdict this many seconds after the checkpoint.
AFTERMATH = 15


@dataclass(eq=False)
class Life:
    """One process, from its start to its end."""

    spawned: Spawned
    # The times at which it was told to end, and had ended.
    leaving: float = inf
    ended: float = inf
    # The spans in which it ran freely.
    calm: list[tuple[float, float]] = field(default_factory=list)

    def __str__(self) -> str:
        return f"process {self.spawned.process} ({self.spawned.slot}, {self.spawned.build})"

    @property
    def is_relaxed(self) -> bool:
        return self.spawned.options.get("relaxed", False)

    @property
    def store(self) -> str | None:
        """The file or directory that has each shared write of the process when it returns."""
        options = self.spawned.options
        return None if self.is_relaxed else options.get("path") or options.get("data_dir")

    def was_calm(self, start: float, end: float) -> bool:
        at = bisect_right(self.calm, (start, inf))
        return at > 0 and end <= self.calm[at - 1][1]


@dataclass(eq=False)
class Update:
    """The change of one key by a write. `end` is infinite unless the write has returned."""

    key: str
    value: str | None
    write: Write
    writer: Life
    # The seconds by which two clocks of the run can differ.
    margin: float
    end: float = inf

    def __str__(self) -> str:
        return f"{self.key}={self.value} of {self.writer}"

    def precedes(self, other: Self) -> bool:
        """Whether `other` must win. It does if it is later by every clock."""
        return self.end + (0 if self.writer is other.writer else self.margin) < other.write.at

    def may_hide_key_at(self, at: float) -> bool:
        ttl_ms = self.write.ttl_ms
        has_expired = ttl_ms and self.write.at + ttl_ms / 1000 - self.margin <= at
        return self.value is None or bool(has_expired)


@dataclass
class Checkpoint:
    at: float
    dumps: dict[Life, Dump]


class History:
    def __init__(self, plan: Plan, events: Iterable[Event]) -> None:
        self.plan = plan
        self.events: dict[type, list] = defaultdict(list)
        for event in sorted(events, key=lambda event: event.at):
            self.events[type(event)].append(event)
        self.lives = {spawned.process: Life(spawned) for spawned in self.of(Spawned)}
        for ended in self.of(Ended):
            self.life(ended).leaving, self.life(ended).ended = ended.since, ended.at
        for calm in self.of(Calm):
            spans = self.life(calm).calm
            since = spans.pop()[0] if spans and spans[-1][1] == calm.since else calm.since
            spans.append((since, calm.at))
        self.checkpoints = [
            Checkpoint(at, {self.life(dump): dump for dump in dumps})
            for at, dumps in groupby(self.of(Dump), lambda dump: dump.at)
        ]
        # The updates of each key in the order of their starts, without the refused ones.
        self.updates: dict[str, list[Update]] = defaultdict(list)
        self.by_value: dict[tuple[str, str | None], Update] = {}
        self.results = {(wrote.process, wrote.number): wrote for wrote in self.of(Wrote)}
        for write in self.of(Write):
            self.add_updates(write, self.results.get((write.process, write.number)))

    @classmethod
    def load(cls, plan: Plan, directory: Path) -> Self:
        return cls(plan, (event for path in directory.glob("*.jsonl") for event in load(path)))

    def add_updates(self, write: Write, wrote: Wrote | None) -> None:
        if wrote and wrote.refused_by:
            return
        margin = CLOCK_MARGIN + abs(self.plan.skew)
        for key, value in write.changes.items():
            update = Update(key, value, write, self.life(write), margin, wrote.at if wrote else inf)
            self.updates[key].append(update)
            if value is not None:
                self.by_value[key, value] = update

    def of(self, kind: type[Kind]) -> list[Kind]:
        """The events of one kind, in the order of their times."""
        return self.events[kind]

    def life(self, event: Event) -> Life:
        return self.lives[event.process]

    def updates_before(self, key: str, at: float) -> Iterable[Update]:
        """The updates of a key that have begun before a time, the newest first."""
        updates = self.updates.get(key, [])
        count = bisect_right(updates, at, key=lambda update: update.write.at)
        return (updates[index] for index in reversed(range(count)))

    def checkpoints_before(self, at: float) -> int:
        return bisect_left(self.checkpoints, at, key=lambda checkpoint: checkpoint.at)

    def last_checkpoint(self, at: float) -> Checkpoint | None:
        count = self.checkpoints_before(at)
        return self.checkpoints[count - 1] if count else None

    def faults_of(self, life: Life, at: float) -> set[str]:
        """The faults that can still affect a process at a time."""
        healed = self.last_checkpoint(at - AFTERMATH)
        events = self.of(Disturbed)
        first, end = (
            bisect_right(events, time, key=lambda event: event.at)
            for time in (healed.at if healed else 0, at)
        )
        return {event.fault for event in events[first:end] if life.spawned.slot in event.slots}
