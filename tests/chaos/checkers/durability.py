"""Promises that a write is kept."""

from math import inf

from events import Confirmation, Ready, Restored, Started
from history import Checkpoint, History, Life, Update

from checkers.common import Violations, checkpoint_floors, newest, saved_times, shortfalls


def lost(history: History) -> Violations:
    """A write is not lost if it is confirmed, stored, or still held by its writer."""
    for checkpoint, floors in zip(history.checkpoints, checkpoint_floors(history), strict=True):
        # `diverged` compares the other dumps with the first.
        dump = next(iter(checkpoint.dumps.values()))
        keys = dict(dump.shared)
        for owner in checkpoint.dumps.values():
            keys |= owner.own.get(owner.id, {})
        for floor in shortfalls(history, keys, floors, checkpoint.at):
            yield dump, f"has {keys.get(floor.key)} instead of {floor}"


def unsaved(history: History) -> Violations:
    """When its constructor returns, a node has what was saved in its file or data directory."""
    saved = saved_times(history)
    for started in history.of(Started):
        life = history.life(started)

        def is_saved(update: Update, life: Life = life) -> bool:
            since = saved.get(update, {}).get(life.store)
            return since is not None and since < life.spawned.at

        floors = newest(history, life.spawned.at, is_saved) if life.store else {}
        for floor in shortfalls(history, started.keys, floors, started.at):
            yield started, f"starts with {started.keys.get(floor.key)} instead of {floor}"


def incomplete(history: History) -> Violations:
    """A copy of a live directory has what was saved there. An export has what the cluster has."""
    saved = saved_times(history)
    for backup in history.of(Restored):

        def is_saved(update: Update, backup: Restored = backup) -> bool:
            return saved.get(update, {}).get(backup.store, inf) < backup.since

        if backup.store:
            floors = newest(history, backup.since, is_saved)
        else:
            floors = checkpoint_floors(history)[history.checkpoints_before(backup.since) - 1]
        for floor in shortfalls(history, backup.keys, floors, backup.at):
            if floor.write.is_shared:
                yield backup, f"has restored {backup.keys.get(floor.key)} instead of {floor}"


def unready(history: History) -> Violations:
    """When `wait_ready` returns, a node has the state of a cluster that it can reach."""
    starts = {history.life(started): started.at for started in history.of(Started)}
    for ready in history.of(Ready):
        life = history.life(ready)
        count = history.checkpoints_before(life.spawned.at)
        # A starved node can give up on a seed that has answered.
        # Excuse: A lonely seed.
        is_prompt = ready.at < starts[life] + 1 or life.was_calm(starts[life], ready.at)
        if not count or not is_prompt:
            continue
        checkpoint = history.checkpoints[count - 1]
        # A new node that is rightly ready without the state can make another one ready.
        new = [one for one in history.lives.values() if checkpoint.at < one.spawned.at < ready.at]
        if all(can_reach(history, one, checkpoint, ready.at) for one in new):
            floors = checkpoint_floors(history)[count - 1]
            shared = {key: floor for key, floor in floors.items() if floor.write.is_shared}
            for floor in shortfalls(history, ready.keys, shared, ready.at):
                yield ready, f"is ready with {ready.keys.get(floor.key)} instead of {floor}"


def can_reach(history: History, life: Life, checkpoint: Checkpoint, until: float) -> bool:
    """Whether a new process can call a healthy member of a checkpoint, until some time."""

    def is_neighbour(member: Life) -> bool:
        is_listening = member.spawned.options.get("listen") != ""
        return is_listening and member.spawned.machine == life.spawned.machine

    return not history.faults_of(life, until) and any(
        (dump.is_seed or is_neighbour(member))
        and member.leaving > until
        and member.was_calm(life.spawned.at, until)
        and not history.faults_of(member, until)
        for member, dump in checkpoint.dumps.items()
    )


def unconfirmed(history: History) -> Violations:
    """When `wait_seen` returns for some number of peers, that many other nodes have the write."""
    for one in history.of(Confirmation):
        if one.holders < one.peers:
            yield one, f"has a confirmation of {one.peers} peers, but {one.holders} have the write"
