"""Readers that rebuild the state of a node, as the guide tells programs to."""

import threading
import time
from copy import deepcopy
from typing import Any

from events import BatchRead, Broken, Keys, MemberChange, Read, Recorder
from values import label_of
from workload import batch_keys

import plasmid

STATES = {"suspect": "suspect", "fail": "failed", "stop": "stopped", "recover": "alive"}


class FeedMirror:
    """Follows the change feed. With a recorder, it also records each change."""

    def __init__(self, record: Recorder | None = None) -> None:
        self.record, self.lock = record, threading.Lock()
        self.shared: Keys = {}
        self.own: dict[str, Keys] = {}
        self.members: dict[str, str] = {}

    def apply(self, change: plasmid.Change) -> None:
        with self.lock:
            if change.kind in ("set", "delete"):
                label = label_of(change.value)
                self.change_key(change, label)
                event = Read("feed", change.key, label, time.time())
            else:
                self.change_member(change.kind, change.participant)
                event = MemberChange(change.kind, change.participant)
            if self.record:
                self.record(event)

    def change_key(self, change: plasmid.Change, label: str | None) -> None:
        keys = self.shared if change.shared else self.own.setdefault(change.participant, {})
        if label is None:
            keys.pop(change.key, None)
        else:
            keys[change.key] = label

    def change_member(self, kind: str, member: str) -> None:
        if kind == "reset":
            self.shared, self.own, self.members = {}, {}, {}
        elif kind in STATES:
            self.members[member] = STATES[kind]
        elif kind in ("join", "replace"):
            self.own.pop(member, None)
            self.members[member] = "alive"
        elif kind in ("leave", "evict"):
            self.own.pop(member, None)
            self.members.pop(member, None)

    def state(self, own_id: str) -> dict[str, Any]:
        with self.lock:
            own = {member: keys for member, keys in self.own.items() if keys}
            members = {own_id: "alive", **self.members}
            return deepcopy({"shared": self.shared, "own": own, "members": members})


class ViewMirror:
    """Follows the differences of a live view. In a view of own keys, a key is (member, key)."""

    def __init__(self, record: Recorder) -> None:
        self.record, self.lock = record, threading.Lock()
        self.keys: dict[Any, str] = {}

    def apply(self, diff: plasmid.Diff) -> None:
        added = {key: (None, new) for key, new in diff.added.items()}
        removed = {key: (old, None) for key, old in diff.removed.items()}
        changes = added | diff.changed | removed
        if not changes:
            self.record(Broken("has got an empty difference"))
        with self.lock:
            for key, (old, new) in changes.items():
                held = self.keys.pop(key, None)
                if held != label_of(old):
                    self.record(Broken(f"had {key}={held}, and not {label_of(old)}"))
                if new is not None:
                    self.keys[key] = label_of(new)
        members = {key[0] for key in changes if isinstance(key, tuple) and "/batch/" in key[1]}
        for member in members:
            self.record(BatchRead(batch_keys(self.by_member().get(member, {}))))

    def copy(self) -> dict[Any, str]:
        with self.lock:
            return dict(self.keys)

    def by_member(self) -> dict[str, Keys]:
        members: dict[str, Keys] = {}
        for (member, key), label in self.copy().items():
            members.setdefault(member, {})[key] = label
        return members
