"""Feature flags that all workers share, and that survive the end of all workers."""

import contextlib
import logging
from typing import Any

import plasmid


class Flags:
    """Create one in each worker, after the fork."""

    def __init__(self) -> None:
        self.node = plasmid.Node.from_env("shop", data_dir="shop-data", encoding="json")
        with contextlib.suppress(TimeoutError):  # the log says why, and the search goes on
            self.node.wait_ready(timeout=20)

    def get(self, name: str, default: Any) -> Any:
        try:
            return self.node.shared.get(f"flags/{name}", default)
        except plasmid.DecodeError as error:  # a mistyped value must not fail every request
            logging.warning("%s", error)
            return default

    def set(self, name: str, value: Any) -> None:
        self.node.shared[f"flags/{name}"] = value

    def delete(self, name: str) -> None:
        self.node.shared.delete(f"flags/{name}")
