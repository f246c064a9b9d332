"""Bulk writes of a worker. The history leaves them out."""

import os
from collections.abc import Iterable
from contextlib import suppress

import plasmid

# All nodes must agree on the number of these keys.
BALLAST = "ballast/"
# Nodes can count these keys before and after they expire.
EXPIRING = "expiring/"

# A writer covers its values with one entry of the ledger only when it has more than this.
MAX_UNCOVERED = 63


class Ballast:
    def __init__(self, node: plasmid.Node, secrets: list[str]) -> None:
        self.node, self.shared, self.secrets = node, node.shared, secrets

    def set(self, numbers: Iterable[int], size: int = 0) -> None:
        for number in numbers:
            self.shared.set(f"{BALLAST}{number}", "x" * size)

    def set_expiring(self, numbers: Iterable[int], ttl_ms: int, size: int = 0) -> None:
        for number in numbers:
            self.shared.set(f"{EXPIRING}{number}", "x" * size, ttl_ms)

    def delete(self, numbers: Iterable[int]) -> None:
        """A node writes a delete even if it lacks the key."""
        for number in numbers:
            with suppress(plasmid.StoreError, plasmid.LimitError):
                self.shared.delete(f"{BALLAST}{number}")

    def burst(self, count: int, size: int) -> None:
        """Set and delete keys fast enough to overtake the readers of the ring and of the feed."""
        for number in range(-count, 0):
            with suppress(plasmid.StoreError, plasmid.LimitError):
                self.set([number], size)
            self.delete([number])

    def set_noise(self, number: int, size: int) -> None:
        """Set a value that compression can only halve."""
        self.shared.set(f"{BALLAST}noise/{number}", os.urandom(size // 2).hex())

    def set_by_scripts(self, count: int) -> None:
        """Set keys through so many short-lived hosts that each needs an entry of the ledger."""
        scripts = []
        # The first round of a stream fetches the whole state, so all of these come before any key.
        for first in range(0, count, MAX_UNCOVERED):
            host = plasmid.Host(f"script-{first}", cluster="chaos", secrets=self.secrets)
            host.tick()
            stream = host.create_stream(one_round=False, mode="push-pull", push=True)
            exchange = self.node.host.exchange(one_round=False, push=True)
            stream.gossip()
            while request := stream.transmit():
                exchange.receive(request)
                stream.receive(exchange.transmit())
            scripts.append((first, host, stream, exchange))
        for first, host, stream, exchange in scripts:
            host.tick()
            for number in range(first, min(first + MAX_UNCOVERED, count)):
                host.shared.set(f"{BALLAST}{number}", "")
            host.leave()
            while pushes := stream.transmit():
                exchange.receive(pushes)
        assert sum(key.startswith(BALLAST) for key in self.shared) >= count
