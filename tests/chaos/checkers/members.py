"""Promises about the states of members."""

from events import MemberChange
from history import History, Life

from checkers.common import Violations

# A verdict rests on this many seconds before it. A starved thread may show only a little later.
EVIDENCE = 12
HINDSIGHT = 2


def accused(history: History) -> Violations:
    """No healthy, reachable member is reported as failed."""
    for change in history.of(MemberChange):
        checkpoint, at = history.last_checkpoint(change.at), change.at
        if change.kind != "fail" or not checkpoint:
            continue
        healthy = {
            life: dump.id
            for life, dump in checkpoint.dumps.items()
            if life.leaving > at and not history.faults_of(life, at)
        }
        # Any starved member may be the one through which the others hear each other.
        all_were_calm = all(life.was_calm(at - EVIDENCE, at + HINDSIGHT) for life in healthy)
        if history.life(change) in healthy and change.member in healthy.values() and all_were_calm:
            yield change, f"reports {change.member} as failed"


def revived(history: History) -> Violations:
    """A failed member whose process has ended is not reported as alive again."""
    for change in history.of(MemberChange):
        checkpoint = history.last_checkpoint(change.at)
        dump = checkpoint and checkpoint.dumps.get(history.life(change))
        if change.kind != "recover" or not dump or dump.members.get(change.member) != "failed":
            continue
        new = (one for one in history.lives.values() if checkpoint.at < one.spawned.at < change.at)
        if not any(may_have_id(life, change.member) for life in new):
            yield change, f"reports that {change.member} has recovered after its end"


def may_have_id(life: Life, id: str) -> bool:
    spawned = life.spawned
    return spawned.id == id if spawned.id else id.startswith(spawned.machine)
