"""Promises about single reads, and about their order."""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Iterator
from math import inf

from events import BatchRead, Dump, Read, Ready, Restored, Started
from history import History, Update

from checkers.common import Violations, checkpoint_floors, falls_short


def returned(history: History) -> Violations:
    """A deleted or expired value never returns."""
    gone: dict[tuple[int, str, Update], float] = {}
    for read, shown, previous in reads_in_order(history):
        reader = (read.process, read.source)
        if read.value is None and previous:
            gone.setdefault((*reader, previous), read.at)
        elif shown and gone.get((*reader, shown), inf) < read.since:
            yield read, f"reads {shown} again, after it was gone"
        elif shown and read.source == "get" and has_expired(shown, read.since):
            yield read, f"reads {shown} after its TTL"
        elif shown and (delete := known_delete(history, read)) and shown.precedes(delete):
            yield read, f"reads {shown} after its delete by {delete.writer}"


def older(history: History) -> Violations:
    """No read goes back to an older value, and a writer reads its own write."""
    own: dict[tuple[int, str], list[Update]] = defaultdict(list)
    for key, updates in history.updates.items():
        for update in updates:
            if update.end < inf:
                own[update.write.process, key].append(update)
    for read, _, previous in reads_in_order(history):
        written = own[read.process, read.key] if read.source == "get" else []
        count = bisect_left(written, read.since, key=lambda update: update.end)
        for floor in filter(None, [previous, *written[max(0, count - 1) : count]]):
            if falls_short(history, read.value, floor, read.at):
                yield read, f"reads {read.value} by {read.source}, after {floor}"


def invented(history: History) -> Violations:
    """Every value is intact, and comes from a write of its key that no limit has refused."""
    states = [(read, {read.key: read.value}) for read in history.of(Read) if read.value]
    for kind in Started, Ready, BatchRead, Restored:
        states += [(one, one.keys) for one in history.of(kind)]
    for dump in history.of(Dump):
        states += [(dump, keys) for keys in (dump.shared, *dump.own.values())]
    for event, keys in states:
        for key, value in keys.items():
            if (key, value) not in history.by_value:
                yield event, f"has {key}={value}, which nobody has written"


def torn(history: History) -> Violations:
    """A batch appears at once."""
    for read in history.of(BatchRead):
        update = history.by_value.get(next(iter(read.keys.items()), None))
        changes = update.write.changes if update else read.keys
        if read.keys != {key: value for key, value in changes.items() if value}:
            yield read, f"reads {read.keys}, but the batch is {changes}"


def reads_in_order(history: History) -> Iterator[tuple[Read, Update | None, Update | None]]:
    """Yield each read, the update that it shows, and one that its reader has seen before."""
    seen: dict[tuple[int, str, str], tuple[Update, float]] = {}
    for read in history.of(Read):
        shown, place = history.by_value.get((read.key, read.value)), (read.process, read.source)
        # A relaxed node can lose its last own writes in a crash, and its peers then do too.
        # Excuse: The last copy.
        if shown and shown.writer.is_relaxed and not shown.write.is_shared:
            continue
        previous, since = seen.get((*place, read.key), (None, inf))
        yield read, shown, previous if since < read.since else None
        if shown and shown is not previous:
            seen[*place, read.key] = shown, read.at


def has_expired(update: Update, at: float) -> bool:
    ttl_ms = update.write.ttl_ms
    return ttl_ms is not None and update.end + ttl_ms / 1000 + update.margin < at


def known_delete(history: History, read: Read) -> Update | None:
    """The delete of the key that the reader had at the last checkpoint, if any."""
    count = history.checkpoints_before(read.since)
    if not count or history.life(read) not in history.checkpoints[count - 1].dumps:
        return None
    floor = checkpoint_floors(history)[count - 1].get(read.key)
    return floor if floor and floor.value is None and floor.write.is_shared else None
