"""Stores a price list, and tells the workers to reload it once they all have it."""

import contextlib
import threading

import plasmid


class Prices:
    """Create one in each worker, after the fork."""

    def __init__(self) -> None:
        self.node = plasmid.Node.from_env("shop", encoding="json")
        with contextlib.suppress(TimeoutError):  # the log says why, and the search goes on
            self.node.wait_ready(timeout=20)
        self.notices = self.node.messages("prices")
        self.prices = self.load()
        threading.Thread(target=self.follow, daemon=True).start()

    def publish(self, prices: dict[str, float]) -> None:
        """Raises `TimeoutError`, and notifies nobody, if a live member has not got the list."""
        self.node.shared.update({f"prices/{name}": price for name, price in prices.items()})
        self.node.wait_seen(timeout=60, peers="all")
        self.node.broadcast("prices", "reload")
        self.prices = self.load()

    def load(self) -> dict[str, float]:
        items = self.node.shared.items()
        return {key.removeprefix("prices/"): it for key, it in items if key.startswith("prices/")}

    def follow(self) -> None:
        for _ in self.notices:  # a gap is a reason to reload too
            self.prices = self.load()
