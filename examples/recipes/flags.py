"""Feature flags that all workers share, and that survive the end of all workers."""

import contextlib
from typing import Any

import plasmid


class Flags:
    """Create one in each worker, after the fork."""

    def __init__(self) -> None:
        self.node = plasmid.Node.from_env("shop", data_dir="shop-data", encoding="json")
        with contextlib.suppress(TimeoutError):  # the log says why, and the search goes on
            self.node.wait_ready(timeout=20)
        self.flags = self.node.shared.live("flags/")

    def get(self, name: str, default: Any) -> Any:
        return self.flags.get(f"flags/{name}", default)

    def set(self, name: str, value: Any) -> None:
        self.node.shared[f"flags/{name}"] = value

    def delete(self, name: str) -> None:
        self.node.shared.delete(f"flags/{name}")
