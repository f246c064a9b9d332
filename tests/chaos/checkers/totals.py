"""Promises about totals. `agreement` checks that all nodes have the same, with the same ends."""

from collections import defaultdict

from events import Adding, Counted
from history import History

from checkers.common import Violations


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
    for event in sorted(history.of(Adding) + history.of(Counted), key=lambda event: event.at):
        if isinstance(event, Adding):
            added[event.name] |= event.amount
            continue
        for name, total in event.totals.items():
            if total & ~added[name]:
                yield event, f"has the total {name} at {total:#x}, of the adds {added[name]:#x}"
