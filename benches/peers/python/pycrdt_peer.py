"""Benchmarks of pycrdt, a CRDT library. One map holds the keys of all participants."""

import random

import contest
from pycrdt import Doc, Map

ROOT = "root"
WARM_UP = 5
MEASURED = 101


def document() -> Doc:
    doc = Doc()
    doc[ROOT] = Map()
    return doc


def participant(number: int, keys: int) -> Doc:
    """Create a document with `keys` keys, set in one transaction."""
    doc = Doc()
    doc[ROOT] = root = Map()
    with doc.transaction():
        for at, value in zip(range(keys), contest.values(number), strict=False):
            root[contest.key(number * keys + at)] = value
    return doc


def run_round(a: Doc, b: Doc) -> int:
    """Bring both documents up to date. Returns the bytes of all messages."""
    state_of_a, state_of_b = a.get_state(), b.get_state()
    for_a = b.get_update(state_of_a)
    a.apply_update(for_a)
    for_b = a.get_update(state_of_b)
    b.apply_update(for_b)
    return sum(map(len, (state_of_a, state_of_b, for_a, for_b)))


def clocked_round(a: Doc, b: Doc) -> tuple[float, int]:
    size = 0

    def run() -> None:
        nonlocal size
        size = run_round(a, b)

    return contest.clocked(run), size


def w1(_: str) -> contest.Figures:
    """Time the writes in a single transaction, which is much faster than one per write."""
    doc, sets = document(), contest.sets()
    root = doc[ROOT]

    def run() -> None:
        with doc.transaction():
            for key, value in sets:
                root[key] = value

    return {"ns": contest.clocked(run) / contest.SETS}


def w2(_: str) -> contest.Figures:
    participants, keys = 1_000, 100
    source, reader = document(), document()
    for number in range(participants):
        source.apply_update(participant(number, keys).get_update())
    ns, size = clocked_round(reader, source)
    assert len(reader[ROOT]) == participants * keys
    return {"ns": ns / (participants * keys), "bytes": size / (participants * keys)}


def w3(participants: str) -> contest.Figures:
    return w4(participants, "0")


def w4(participants: str, changed: str) -> contest.Figures:
    """Time rounds after `changed` owners each set a key. Each side gets half of the changes."""
    owners = [participant(number, 10) for number in range(int(participants))]
    a, b = document(), document()
    for owner in owners:
        update = owner.get_update()
        a.apply_update(update)
        b.apply_update(update)
    rng, random_values = random.Random(1), contest.values(len(owners))
    times, sizes = [], []
    for number in range(WARM_UP + MEASURED):
        for at, who in enumerate(rng.sample(range(len(owners)), int(changed))):
            owner = owners[who]
            state = owner.get_state()
            owner[ROOT][contest.key(who * 10)] = next(random_values)
            (a, b)[at % 2].apply_update(owner.get_update(state))
        ns, size = clocked_round(a, b)
        if number >= WARM_UP:
            times.append(ns)
            sizes.append(size)
    assert a[ROOT].to_py() == b[ROOT].to_py()
    return {"ns": contest.median(times), "bytes": contest.median(sizes)}


contest.serve({"w1": w1, "w2": w2, "w3": w3, "w4": w4})
