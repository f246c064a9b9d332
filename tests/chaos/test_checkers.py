"""Proves that each checker can fail: one flaw in a good history makes exactly that checker fire."""

from copy import deepcopy

import events as e
import pytest
from checkers import CHECKERS, violations
from history import History
from plan import Plan

IDS = {1: "a", 2: "b", 3: "c", 4: "d"}
KEY, GONE, LEASE = "w/key", "w/gone", "w/lease"
BATCH = {"w/own/batch/0": "0", "w/own/batch/1": "1"}


def start(at, process, keys, **options):
    slot = IDS[process]
    return [
        e.Spawned(slot, "m1", "today", slot, options, at=at, process=process),
        e.Started(dict(keys), at=at + 0.1, process=process),
        e.Ready(dict(keys), at=at + 0.2, process=process),
        e.Calm(at, at=1000, process=process),
    ]


def write(at, process, changes, **fields):
    return [
        e.Write(at, changes, **fields, at=at, process=process),
        e.Wrote(at, fields.get("exceeds"), at=at + 0.1, process=process),
    ]


def read(at, process, key, value, source="get"):
    return e.Read(source, key, value, at, at=at + 0.1, process=process)


def add(at, process):
    """An add that no checkpoint has."""
    return e.Adding("u", 8, at=at, process=process), e.Added("u", 8, 8, at=at, process=process)


def script(at, process):
    return [
        e.Spawned("s", "m1", "today", None, {}, is_script=True, at=at, process=process),
        e.Closed(at + 2, at=at + 3, process=process),
        e.Ended(at + 2, 0, 0, at=at + 4, process=process),
    ]


def change(at, kind, member):
    return e.MemberChange(kind, member, at=at, process=1)


def checkpoint(at, processes, value):
    members = {"c": "failed"} | {IDS[process]: "alive" for process in processes}
    state = {"shared": {KEY: value}, "own": {"a": BATCH}, "members": members}
    return [
        e.Dump(
            IDS[process],
            has_current_address=True,
            is_seed=process == 1,
            **deepcopy(state),
            mirrors={"thread": deepcopy(state)},
            shared_view={KEY: value},
            own_view={"a": dict(BATCH)},
            ballast=0,
            stats={"memory_bytes": 1000},
            descriptors=20,
            threads=10,
            resident_bytes=20 << 20,
            totals={"t": 4},
            ends={"t": (1000, 1001)},
            at=at,
            process=process,
        )
        for process in processes
    ]


class Story:
    """Processes 1 to 3 run. 3 makes a confirmed write, and is killed. 4 joins 2 in a directory."""

    def __init__(self):
        self.plan = Plan(0)
        self.events = [
            *start(0, 1, {}),
            *start(0, 2, {}, data_dir="data"),
            *start(0, 3, {}),
            *write(1, 1, {KEY: "first"}),
            *write(2, 1, {GONE: "once"}),
            read(3, 2, GONE, "once", "feed"),
            *write(4, 2, {GONE: None}),
            read(5, 2, GONE, None, "feed"),
            *write(6, 1, BATCH, is_shared=False),
            e.BatchRead(dict(BATCH), at=7, process=2),
            *write(8, 1, {KEY: "huge"}, exceeds="value_bytes"),
            *write(10, 1, {LEASE: "mine"}, ttl_ms=2000),
            read(11, 2, LEASE, "mine"),
            *write(15, 2, {KEY: "second"}),
            read(16, 1, KEY, "second"),
            *checkpoint(20, [1, 2, 3], "second"),
            e.Listening(at=0.5, process=1),
            e.Adding("t", 4, at=5, process=2),
            e.Added("t", 4, 4, at=5.5, process=2),
            e.Counted({"t": 4}, at=6, process=1),
            e.Restored(21, None, {KEY: "second"}, {"t": 4}, at=22),
            e.Restored(23, "data", {KEY: "second"}, {"t": 4}, at=24),
            e.Said("b", 1, at=30, process=2),
            e.Heard("b", 2, 1, at=31, process=1),
            *write(50, 3, {KEY: "third"}),
            e.Waited(51, 1, 2, True, at=52, process=3),
            e.Confirmation(2, 2, at=53, process=3),
            e.Ended(54, -9, -9, at=55, process=3),
            change(56, "fail", "c"),
            *checkpoint(60, [1, 2], "third"),
            *start(70, 4, {KEY: "third"}, data_dir="data"),
            *checkpoint(200, [1, 2, 4], "third"),
            *checkpoint(300, [1, 2, 4], "third"),
        ]

    def last(self, kind, process=None):
        found = [one for one in self.events if type(one) is kind and process in (None, one.process)]
        return found[-1]

    def add(self, *events):
        self.events += events

    def set(self, kind, **fields):
        vars(self.last(kind)).update(fields)

    def remove(self, kind, process=None):
        self.events.remove(self.last(kind, process))

    def end_with(self, value):
        self.add(*checkpoint(400, [1, 2, 4], value))

    def forget_third(self):
        """The cluster never has the last write of process 3."""
        self.events = [one for one in self.events if one.at < 60]
        self.add(*checkpoint(60, [1, 2], "second"))

    def grow(self, **fields):
        for dump in self.events:
            if type(dump) is e.Dump and dump.at >= 200:
                vars(dump).update(fields)

    def differ(self):
        self.events[-1] = checkpoint(300, [1, 2, 4], "second")[-1]

    def fired(self):
        return set(violations(History(self.plan, self.events)))


# Each flaw is named by the checker that must find it.
FLAWS = {
    "diverged: a value": lambda s: s.differ(),
    "diverged: ballast": lambda s: s.set(e.Dump, ballast=1),
    "diverged: an ended member is alive": lambda s: s.remove(e.Dump),
    "diverged: an old address": lambda s: s.set(e.Dump, has_current_address=False),
    "mirror: a key": lambda s: s.last(e.Dump).mirrors["thread"]["shared"].clear(),
    "mirror: a member": lambda s: s.last(e.Dump).mirrors["thread"]["members"].pop("c"),
    "diffs: shared keys": lambda s: s.set(e.Dump, shared_view={}),
    "diffs: own keys": lambda s: s.set(e.Dump, own_view={}),
    "lost: a confirmed write": lambda s: s.forget_third(),
    "lost: a write of a closed node": lambda s: (
        s.forget_third(),
        s.remove(e.Waited),
        s.add(e.Closed(54, at=54.5, process=3)),
    ),
    "lost: a write of the last checkpoint": lambda s: s.end_with("second"),
    "lost: a write of a running node": lambda s: s.add(*write(250, 1, {"w/new": "new"})),
    "lost: an own write": lambda s: s.add(*write(250, 1, {"w/own/0": "new"}, is_shared=False)),
    "lost: a stored write": lambda s: (
        s.forget_third(),
        s.remove(e.Waited),
        s.last(e.Spawned, 3).options.update(path="state"),
    ),
    "lost: a write of one of two scripts": lambda s: s.add(
        *script(210, 5), *script(210, 6), *write(211, 5, {"w/new": "new"})
    ),
    "incomplete: a copy": lambda s: s.set(e.Restored, keys={KEY: "first"}),
    "incomplete: a delete": lambda s: s.last(e.Restored).keys.update({GONE: "once"}),
    "incomplete: an export": lambda s: s.set(e.Restored, store=None, keys={}),
    "unsaved: a write of a sibling": lambda s: s.set(e.Started, keys={}),
    "unsaved: a delete of a sibling": lambda s: s.last(e.Started).keys.update({GONE: "once"}),
    "unsaved: a write of a peer": lambda s: (
        s.add(read(52, 2, KEY, "third")),
        s.set(e.Started, keys={KEY: "second"}),
    ),
    "unready: an old state": lambda s: s.set(e.Ready, keys={KEY: "second"}),
    "unconfirmed: too few holders": lambda s: s.set(e.Confirmation, holders=1),
    "returned: in the feed": lambda s: s.add(read(6, 2, GONE, "once", "feed")),
    "returned: after a checkpoint": lambda s: s.add(read(30, 3, GONE, "once")),
    "returned: after its TTL": lambda s: s.add(read(13, 2, LEASE, "mine")),
    "older: than the last read": lambda s: s.add(read(17, 1, KEY, "first")),
    "older: than the own write": lambda s: s.add(read(17, 2, KEY, "first")),
    "older: no value": lambda s: s.add(read(17, 1, KEY, None)),
    "invented: a read": lambda s: s.add(read(17, 3, KEY, "damaged")),
    "invented: a refused write": lambda s: s.end_with("huge"),
    "torn: half a batch": lambda s: s.last(e.BatchRead).keys.popitem(),
    "disordered: twice": lambda s: s.add(e.Heard("b", 2, 1, at=32, process=1)),
    "unheard: the last message": lambda s: s.add(e.Said("b", 2, at=40, process=2)),
    "fallen: to nothing": lambda s: s.add(e.Counted({}, at=7, process=1)),
    "miscounted: twice": lambda s: s.add(e.Counted({"t": 8}, at=7, process=3)),
    "uncounted: in the result": lambda s: s.set(e.Added, total=0),
    "uncounted: in the next read": lambda s: s.add(e.Counted({}, at=7, process=2)),
    "uncounted: of a running node": lambda s: s.add(*add(250, 1)),
    "uncounted: a confirmed add": lambda s: s.add(*add(50, 3)),
    "uncounted: of a script": lambda s: s.add(*script(210, 5), *add(211, 5)),
    "uncounted: in a closed file": lambda s: (
        s.add(*add(53, 3), e.Closed(54, at=54.5, process=3)),
        s.add(e.Logged("the node closes, but", at=54.2, process=3)),
        s.last(e.Spawned, 3).options.update(path="state"),
    ),
    "unstored: in a backup": lambda s: s.set(e.Restored, totals={}),
    "unstored: after a kill": lambda s: (
        s.add(*add(40, 3)),
        s.remove(e.Waited),
        s.last(e.Spawned, 3).options.update(data_dir="other"),
    ),
    "replayed: to a new process": lambda s: s.add(e.Heard("b", 2, 1, at=71, process=4)),
    "diverged: a total": lambda s: s.set(e.Dump, totals={}),
    "diverged: the end of a total": lambda s: s.set(e.Dump, ends={"t": (1002, 1003)}),
    "accused: a healthy member": lambda s: s.add(change(100, "fail", "b")),
    "accused: long after a fault": lambda s: s.add(
        e.Disturbed("partition", ["b"], at=40), change(100, "fail", "b")
    ),
    "revived: a killed member": lambda s: s.add(change(100, "recover", "c")),
    "observed: no answer": lambda s: s.add(e.Broken("no answer", at=400)),
    "hang: a late timeout": lambda s: s.add(e.Waited(100, 1, 1, False, at=120, process=1)),
    "hang: a slow close": lambda s: s.add(e.Closed(400, at=430, process=1)),
    "crash: a signal": lambda s: s.set(e.Ended, status=-11),
    "crash: a panic": lambda s: s.set(e.Ended, stderr="panicked"),
    "crash: a disk with room": lambda s: s.add(e.StoreFailed("full", at=30, process=2)),
    "leak: descriptors": lambda s: s.grow(descriptors=100),
    "leak: threads": lambda s: s.grow(threads=20),
    "leak: memory": lambda s: s.grow(resident_bytes=100 << 20),
    "limits: a wrong refusal": lambda s: s.add(
        e.Write(30, {KEY: "small"}, at=30, process=1), e.Wrote(30, "state_bytes", at=31, process=1)
    ),
    "limits: no refusal": lambda s: s.add(
        e.Write(30, {"w/key2": None}, exceeds="key_bytes", at=30, process=1),
        e.Wrote(30, at=31, process=1),
    ),
    "limits: a limit never applies": lambda s: setattr(s, "plan", Plan(0, limit="shared_keys")),
}

# Each of these makes a flaw legitimate.
EXCUSES = [
    ("uncounted: a confirmed add", lambda s: s.set(e.Waited, is_confirmed=False)),
    ("returned: after its TTL", lambda s: setattr(s, "plan", Plan(0, skew=-3))),
    ("unheard: the last message", lambda s: s.add(e.Heard("b", 0, 0, at=45, process=1))),
    ("accused: a healthy member", lambda s: s.remove(e.Calm, 2)),
    ("accused: a healthy member", lambda s: s.add(e.Disturbed("partition", ["b"], at=90))),
    ("hang: a late timeout", lambda s: s.remove(e.Calm, 1)),
    ("unsaved: a write of a peer", lambda s: s.remove(e.Calm, 2)),
    ("unready: an old state", lambda s: (s.remove(e.Calm, 1), s.remove(e.Calm, 2))),
    ("unready: an old state", lambda s: s.add(e.Disturbed("partition", ["d"], at=65))),
    ("lost: a confirmed write", lambda s: s.set(e.Waited, is_confirmed=False)),
    ("crash: a disk with room", lambda s: s.add(e.Disturbed("full_disk", ["b"], at=25))),
    ("leak: memory", lambda s: s.grow(stats={"memory_bytes": 20 << 20})),
]


def test_the_story_keeps_every_promise():
    assert Story().fired() == set()


@pytest.mark.parametrize("flaw", FLAWS)
def test_a_flaw_is_found_by_its_checker(flaw):
    story = Story()
    FLAWS[flaw](story)
    assert story.fired() == {flaw.partition(":")[0]}


@pytest.mark.parametrize(("flaw", "excuse"), EXCUSES)
def test_starvation_and_faults_excuse_a_flaw(flaw, excuse):
    story = Story()
    FLAWS[flaw](story)
    excuse(story)
    assert story.fired() == set()


def test_every_checker_has_a_flaw():
    assert {flaw.partition(":")[0] for flaw in FLAWS} == {one.__name__ for one in CHECKERS}
