"""A cache in each worker. An invalidation in one worker drops the entry in all of them."""

import contextlib
import threading
from collections.abc import Callable
from typing import Any

import plasmid


class Cache:
    """Create one in each worker, after the fork."""

    def __init__(self) -> None:
        self.entries: dict[str, list[Any]] = {}
        self.node = plasmid.Node.from_env("shop")
        with contextlib.suppress(TimeoutError):  # the log says why, and the search goes on
            self.node.wait_ready(timeout=20)
        self.messages = self.node.messages("stale")
        threading.Thread(target=self.follow, daemon=True).start()

    def get(self, key: str, load: Callable[[str], Any]) -> Any:
        # The entry exists before the load, so an invalidation during the load drops it too.
        entry = self.entries.setdefault(key, [])
        if not entry:
            entry.append(load(key))
        return entry[0]

    def invalidate(self, key: str) -> None:
        self.entries.pop(key, None)
        self.node.broadcast("stale", key)

    def follow(self) -> None:
        for message in self.messages:
            if message.kind == "gap":
                self.entries.clear()
            else:
                self.entries.pop(message.value, None)
