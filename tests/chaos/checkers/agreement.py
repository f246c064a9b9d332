"""Promises about the state at a checkpoint."""

from collections.abc import Iterator

from events import Dump
from history import CLOCK_MARGIN, History

from checkers.common import Violations


def diverged(history: History) -> Violations:
    """After the faults, all nodes have the same keys and members, and only they are alive."""
    for checkpoint in history.checkpoints:
        yield from different_states(list(checkpoint.dumps.values()))


def mirror(history: History) -> Violations:
    """A state that is built from the feed equals the node's state."""
    for dump in history.of(Dump):
        yield from different_mirrors(dump)


def diffs(history: History) -> Violations:
    """The differences of a live view add up to the node's state."""
    for dump in history.of(Dump):
        yield from different_views(dump)


def disagreements(dumps: list[Dump]) -> Violations:
    """The controller takes new dumps until this yields nothing."""
    yield from different_states(dumps)
    for dump in dumps:
        yield from different_mirrors(dump)
        yield from different_views(dump)


def state_of(dump: Dump) -> dict[str, object]:
    return {"shared": dump.shared, "own": dump.own, "members": dump.members}


def different_totals(dumps: list[Dump]) -> Violations:
    for dump in dumps:
        first = dumps[0]
        for text in differences({"totals": dump.totals}, {"totals": first.totals}):
            yield dump, f"differs from process {first.process}:{text}"
        for name in dump.ends.keys() & first.ends.keys():
            earliest, latest = zip(dump.ends[name], first.ends[name], strict=True)
            if max(earliest) > min(latest) + CLOCK_MARGIN:
                yield dump, f"ends the total {name} at another time than process {first.process}"


def different_states(dumps: list[Dump]) -> Violations:
    yield from different_totals(dumps)
    first, running = dumps[0], sorted(dump.id for dump in dumps)
    for dump in dumps:
        states = [state_of(one) | {"ballast": one.ballast} for one in (dump, first)]
        for text in differences(*states):
            yield dump, f"differs from process {first.process}:{text}"
        alive = sorted(id for id, state in dump.members.items() if state == "alive")
        if alive != running:
            yield dump, f"shows {alive} as alive, but {running} are running"
        if not dump.has_current_address:
            yield dump, "publishes an address that its machine has lost"


def different_mirrors(dump: Dump) -> Violations:
    for name, state in dump.mirrors.items():
        for text in differences(state, state_of(dump)):
            yield dump, f"differs from its feed in {name}:{text}"


def different_views(dump: Dump) -> Violations:
    alive = {id: keys for id, keys in dump.own.items() if dump.members[id] == "alive"}
    for view, state in (dump.shared_view, dump.shared), (dump.own_view, alive):
        for text in differences(view, state):
            yield dump, f"differs from its live view:{text}"


def differences(one: object, other: object, path: str = "") -> Iterator[str]:
    if isinstance(one, dict) and isinstance(other, dict):
        for key in sorted(one.keys() | other.keys()):
            yield from differences(one.get(key), other.get(key), f"{path} {key}")
    elif one != other:
        yield f"{path} is {one}, and not {other}"
