"""Promises about the behaviour of a process, and about its resources."""

from collections import defaultdict

from events import Broken, Closed, Dump, Ended, StoreFailed, Waited, Write
from history import History

from checkers.common import Violations

# A call has hung if it outlasts its timeout by this many seconds, all of which were calm.
OVERDUE = 10
CLOSE_TIMEOUT = 10

# How much each resource of a process may grow. Memory may also grow with the state.
GROWTH = {"descriptors": 40, "threads": 4, "resident_bytes": 32 << 20}
BYTES_PER_STATE_BYTE = 10


def hang(history: History) -> Violations:
    """No call outlasts its timeout."""
    calls = [(waited, waited.timeout) for waited in history.of(Waited)]
    calls += [(closed, CLOSE_TIMEOUT) for closed in history.of(Closed)]
    for call, timeout in calls:
        is_late = call.at > call.since + timeout + OVERDUE
        if is_late and history.life(call).was_calm(call.since, call.since + timeout + OVERDUE):
            yield call, f"has waited {call.at - call.since:.0f} s, with a timeout of {timeout} s"


def observed(history: History) -> Violations:
    """Neither a worker nor the controller has seen a broken promise during the run."""
    for broken in history.of(Broken):
        yield broken, broken.text


def crash(history: History) -> Violations:
    """There is no crash, panic or unexpected error."""
    for ended in history.of(Ended):
        if ended.status != ended.expected_status or ended.stderr:
            yield ended, f"has ended with status {ended.status}: {ended.stderr}"
    for failed in history.of(StoreFailed):
        if "full_disk" not in history.faults_of(history.life(failed), failed.at):
            yield failed, f"has room on its disk, but: {failed.text}"


def leak(history: History) -> Violations:
    """Descriptors, threads and memory level off."""
    samples: dict[int, list[Dump]] = defaultdict(list)
    for dump in history.of(Dump):
        samples[dump.process].append(dump)
    for dumps in (dumps for dumps in samples.values() if len(dumps) >= 4):
        # Peaks come and go, so the lowest late value must exceed the highest early one.
        early, late = dumps[: len(dumps) // 2], dumps[-max(2, len(dumps) // 8) :]
        states = [max(dump.stats["memory_bytes"] for dump in part) for part in (early, dumps)]
        for resource, allowed in GROWTH.items():
            if resource == "resident_bytes":
                allowed += BYTES_PER_STATE_BYTE * (states[1] - states[0])
            before = max(getattr(dump, resource) for dump in early)
            after = min(getattr(dump, resource) for dump in late)
            if after > before + allowed:
                yield dumps[-1], f"has grown from {before} to {after} {resource}"


def limits(history: History) -> Violations:
    """A limit refuses the writes that exceed it, and no others."""
    limit, refusals = history.plan.limit, set()
    for write in history.of(Write):
        wrote = history.results.get((write.process, write.number))
        if wrote and wrote.refused_by != write.exceeds and wrote.refused_by != limit:
            yield wrote, f"has exceeded {write.exceeds}, and was refused by {wrote.refused_by}"
        refusals.add(wrote and wrote.refused_by)
    # The first checkpoint comes before the ballast.
    last = history.of(Dump)[-1] if len(history.checkpoints) > 1 else None
    if last and limit in ("shared_keys", "state_bytes") and limit not in refusals:
        yield last, f"has ended the run, and {limit} has refused no write"
