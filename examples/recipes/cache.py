"""A cache in each worker. An invalidation in one worker drops the entry in all of them."""

import contextlib
import hashlib
import threading
import uuid
from collections.abc import Callable
from typing import Any

import plasmid


def digest(key: str) -> str:
    """A shared key has at most 128 bytes, and a URL can have more."""
    return hashlib.sha256(key.encode()).hexdigest()


class Cache:
    """Create one in each worker, after the fork."""

    def __init__(self, ttl_ms: int = 600_000) -> None:
        self.entries: dict[str, list[Any]] = {}
        self.ttl_ms = ttl_ms
        self.node = plasmid.Node.from_env("shop")
        with contextlib.suppress(TimeoutError):  # the log says why, and the search goes on
            self.node.wait_ready(timeout=20)
        self.changes = self.node.changes(prefix="stale/")
        next(self.changes)  # start to follow before any entry exists, even if the thread is late
        threading.Thread(target=self.follow, daemon=True).start()

    def get(self, key: str, load: Callable[[str], Any]) -> Any:
        # The entry exists before the load, so an invalidation during the load drops it too.
        entry = self.entries.setdefault(digest(key), [])
        if not entry:
            entry.append(load(key))
        return entry[0]

    def invalidate(self, key: str) -> None:
        self.entries.pop(digest(key), None)
        self.node.shared.set(f"stale/{digest(key)}/{uuid.uuid4().hex}", "", self.ttl_ms)

    def follow(self) -> None:
        for change in self.changes:
            if change.kind == "reset":
                self.entries.clear()
            elif change.key:  # "set", or "delete" if the TTL has ended meanwhile
                self.entries.pop(change.key.split("/")[1], None)
