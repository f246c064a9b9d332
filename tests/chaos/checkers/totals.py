"""Promises about totals. `agreement` checks that all nodes have the same, with the same ends."""

from collections import defaultdict
from collections.abc import Iterable

from events import Added, Adding, Closed, Counted, Dump, Restored
from history import History

from checkers.common import SAVED_WITHIN, Violations, handed_over


def fallen(history: History) -> Violations:
    """A total never loses an add that the process has seen."""
    last: dict[int, dict[str, int]] = {}
    for counted in history.of(Counted):
        for name, before in last.get(counted.process, {}).items():
            if before & ~(now := counted.totals.get(name, 0)):
                yield counted, f"has the total {name} at {now:#x} after {before:#x}"
        last[counted.process] = counted.totals


def miscounted(history: History) -> Violations:
    """A total has only adds that some process has made, and each once."""
    added: dict[str, int] = defaultdict(int)
    reads = history.of(Counted) + history.of(Restored)
    for event in sorted(history.of(Adding) + reads, key=lambda event: event.at):
        if isinstance(event, Adding):
            added[event.name] |= event.amount
            continue
        for name, total in event.totals.items():
            if total & ~added[name]:
                yield event, f"has the total {name} at {total:#x}, of the adds {added[name]:#x}"


def missing(read: Counted | Dump | Restored, adds: Iterable[Added]) -> Violations:
    for add in adds:
        if add.at < read.at and not read.totals.get(add.name, 0) & add.amount:
            yield read, f"lacks the add of process {add.process} to the total {add.name}"


def uncounted(history: History) -> Violations:
    """An add counts in its process at once. It outlives the process if that has passed it on."""
    # `fallen` checks the reads after the first one, and `diverged` the other nodes.
    unread: dict[int, list[Added]] = defaultdict(list)
    for event in sorted(history.of(Added) + history.of(Counted), key=lambda event: event.at):
        if isinstance(event, Counted):
            yield from missing(event, unread.pop(event.process, []))
            continue
        unread[event.process].append(event)
        if not event.total & event.amount:
            yield event, f"has added {event.amount:#x} to {event.name}, and got {event.total:#x}"
    for checkpoint in history.checkpoints:
        safe = handed_over(history, checkpoint.at) | dict.fromkeys(checkpoint.dumps, checkpoint.at)
        for closed in history.of(Closed):
            if closed.at < checkpoint.at and history.life(closed).store:
                safe[history.life(closed)] = closed.since
        adds = (add for add in history.of(Added) if add.at < safe.get(history.life(add), 0))
        yield from missing(next(iter(checkpoint.dumps.values())), adds)


def unstored(history: History) -> Violations:
    """Data directories and backups keep totals as they keep shared keys, also without a close."""

    def is_saved(add: Added) -> bool:
        life, saved = history.life(add), add.at + SAVED_WITHIN
        has_room = "full_disk" not in history.faults_of(life, saved)
        # Excuse: The last copy.
        return "data_dir" in life.spawned.options and has_room and life.was_calm(add.at, saved)

    added = history.of(Added)
    stored = list(filter(is_saved, added))
    for checkpoint in history.checkpoints:
        yield from missing(next(iter(checkpoint.dumps.values())), stored)
    for backup in history.of(Restored):
        running = history.last_checkpoint(backup.since).dumps
        writers = {life for life in running if backup.store in (None, life.store)}
        adds = (add for add in added if history.life(add) in writers)
        yield from missing(backup, (add for add in adds if add.at < backup.since))
