"""The checkers. Each takes a history, and yields an event and a text for each broken promise."""

from history import History

from checkers import agreement, durability, members, messages, processes, reads, totals

CHECKERS = [
    agreement.diverged,
    agreement.mirror,
    agreement.diffs,
    durability.lost,
    durability.unsaved,
    durability.incomplete,
    durability.unready,
    durability.unconfirmed,
    reads.returned,
    reads.older,
    reads.invented,
    reads.torn,
    messages.disordered,
    messages.replayed,
    messages.unheard,
    totals.fallen,
    totals.miscounted,
    totals.uncounted,
    totals.unstored,
    members.accused,
    members.revived,
    processes.hang,
    processes.observed,
    processes.crash,
    processes.leak,
    processes.limits,
]


def violations(history: History) -> dict[str, list[str]]:
    """The violations of each checker that has found any."""
    found: dict[str, list[str]] = {}
    for checker in CHECKERS:
        for event, text in checker(history):
            subject = history.lives.get(event.process, "the controller")
            found.setdefault(checker.__name__, []).append(f"at {event.at:.3f}, {subject} {text}")
    return found
