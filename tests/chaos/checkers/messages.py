"""Promises about messages."""

from collections import defaultdict

from events import Heard, Listening, Said
from history import History

from checkers.common import Violations

# A reader that was calm for this many seconds around a checkpoint has recorded what its node had.
READ_WITHIN = 1


def disordered(history: History) -> Violations:
    """A reader gets each message of a process at most once, and in order."""
    last: dict[tuple[int, int], int] = {}
    for heard in history.of(Heard):
        pair = (heard.process, heard.writer)
        if heard.writer and heard.number <= last.get(pair, 0):
            yield heard, f"gets message {heard.number} of process {heard.writer} after {last[pair]}"
        last[pair] = heard.number


def replayed(history: History) -> Violations:
    """A process gets no message that was sent before the last checkpoint before its start."""
    sent = {(said.process, said.number): said.at for said in history.of(Said)}
    for heard in history.of(Heard):
        checkpoint = history.last_checkpoint(history.life(heard).spawned.at)
        if checkpoint and sent.get((heard.writer, heard.number), heard.at) < checkpoint.at:
            yield heard, f"gets the old message {heard.number} of process {heard.writer}"


def unheard(history: History) -> Violations:
    """Between members that know each other, each message arrives, or a gap takes its place."""
    heard_by = defaultdict(list)
    for heard in history.of(Heard):
        heard_by[heard.process].append(heard)
    for start in history.of(Listening):
        reader, heard = history.life(start), heard_by[start.process]
        points = [one for one in history.checkpoints if reader in one.dumps and one.at > start.at]
        ends = [one.at for one in points if reader.was_calm(one.at, one.at + READ_WITHIN)]
        got = {(one.writer, one.number): one.at for one in heard}
        previous: dict[int, float] = {}
        for said in history.of(Said):
            writer = history.life(said)
            if (said.process, said.number) in got:
                previous[said.process] = got[said.process, said.number]
            elif ends and said.at < ends[-1]:
                since = max(previous.get(said.process, 0), said.at - READ_WITHIN)
                is_known = any(one.at < said.at and writer in one.dumps for one in points)
                gaps = (one for one in heard if not one.writer and one.sender in (said.id, ""))
                if is_known and not any(gap.at >= since for gap in gaps):
                    yield start, f"has neither message {said.number} of {writer} nor a gap"
