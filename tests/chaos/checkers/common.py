"""What several checkers need: which updates must have survived, and whether a read shows them."""

from collections import defaultdict
from collections.abc import Callable, Iterator
from functools import cache
from math import inf

from events import Closed, Event, Keys, Logged, Read, Spawned, Waited
from history import Checkpoint, History, Life, Update

Violations = Iterator[tuple[Event, str]]
# For each key, an update that a reader must have, unless it has a newer one.
Floors = dict[str, Update]

# A data directory saves the writes of peers within about 10 ms. The test allows this many seconds.
SAVED_WITHIN = 3


def falls_short(history: History, value: str | None, floor: Update, at: float) -> bool:
    """Whether a read that has ended at a time shows something older than `floor`."""
    if value is not None:
        shown = history.by_value.get((floor.key, value))
        return shown is not None and shown.precedes(floor)
    updates = history.updates_before(floor.key, at)
    return not any(one.may_hide_key_at(at) and not one.precedes(floor) for one in updates)


def shortfalls(history: History, keys: Keys, floors: Floors, at: float) -> Iterator[Update]:
    return (one for key, one in floors.items() if falls_short(history, keys.get(key), one, at))


def newest(history: History, at: float, is_safe: Callable[[Update], bool]) -> Floors:
    """The newest safe update of each key before a time."""
    found = (
        next(filter(is_safe, history.updates_before(key, at)), None) for key in history.updates
    )
    return {update.key: update for update in found if update}


@cache
def saved_times(history: History) -> dict[Update, dict[str, float]]:
    """For each update, the stores that must have it, and since when."""
    times: dict[Update, dict[str, float]] = defaultdict(dict)
    for updates in history.updates.values():
        for update in updates:
            writer = update.writer
            is_kept = update.write.is_shared or "path" in writer.spawned.options
            if writer.store and is_kept and update.end < inf:
                times[update][writer.store] = update.end
    for read in history.of(Read):
        life, update = history.life(read), history.by_value.get((read.key, read.value))
        saved = read.at + SAVED_WITHIN
        if (
            update
            and update.write.is_shared
            and "data_dir" in life.spawned.options
            and life.store not in times[update]
            and saved < life.leaving
            and life.was_calm(read.at, saved)
            and "full_disk" not in history.faults_of(life, saved)
        ):
            times[update][life.store] = saved
    return times


def handed_over(history: History, at: float) -> dict[Life, float]:
    """For each process, a time before which its shared writes have reached a lasting peer."""

    def others_ended(life: Life, since: float) -> int:
        return sum(since < end < at for other, end in ends if other is not life)

    previous = history.last_checkpoint(at)
    start = previous.at if previous else 0
    ends = [(life, life.ended) for life in history.lives.values() if start < life.ended < at]
    warned = {one.process for one in history.of(Logged) if "the node closes, but" in one.text}
    # A script that closes without a warning has also passed on what it got from other scripts.
    silent = {one.process for one in history.of(Spawned) if one.is_script} - warned
    ends = [(life, end) for life, end in ends if life.spawned.process not in silent]
    receipts = [(one, one.peers) for one in history.of(Waited) if one.is_confirmed]
    receipts += [(one, 1) for one in history.of(Closed) if one.process not in warned]
    times: dict[Life, float] = {}
    for receipt, peers in receipts:
        life = history.life(receipt)
        if start < receipt.since and receipt.at < at and others_ended(life, receipt.since) < peers:
            times[life] = max(times.get(life, 0), receipt.since)
    return times


def safe_at(history: History, checkpoint: Checkpoint) -> Floors:
    """The newest updates that their writer, a peer or a store has carried to a checkpoint."""
    at, saved, handed = checkpoint.at, saved_times(history), handed_over(history, checkpoint.at)

    def is_safe(update: Update) -> bool:
        return (
            (update.writer in checkpoint.dumps and update.end < at)
            or (update.write.is_shared and update.end < handed.get(update.writer, 0))
            or any(since < at for since in saved.get(update, {}).values())
        )

    return newest(history, at, is_safe)


@cache
def checkpoint_floors(history: History) -> list[Floors]:
    """For each checkpoint, the updates that the cluster must have."""
    all_floors: list[Floors] = []
    for number, checkpoint in enumerate(history.checkpoints):
        floors = safe_at(history, checkpoint)
        survivors = history.checkpoints[number - 1].dumps.keys() & checkpoint.dumps.keys()
        for key, earlier in all_floors[-1].items() if number and survivors else ():
            if earlier.write.is_shared and (key not in floors or floors[key].precedes(earlier)):
                floors[key] = earlier
        all_floors.append(floors)
    return all_floors
