"""The totals of a worker. Each process adds its own bit to many totals, once to each."""

import contextlib
import itertools
import random
import threading
import time

from events import TOTALS, Added, Adding, Counted, Recorder, StoreFailed

import plasmid

TTL_MS = 86_400_000
BITS = 60


class Counting:
    def __init__(self, node: plasmid.Node, record: Recorder) -> None:
        self.totals, self.record, self.numbers = node.totals(TOTALS), record, itertools.count()
        self.lock = threading.Lock()

    def step(self, _: random.Random) -> None:
        group, bit = divmod(self.record.process, BITS)
        adding = Adding(f"{group}/{next(self.numbers)}", 1 << bit)
        self.record(adding)
        try:
            # Ballast may have filled the state.
            with contextlib.suppress(plasmid.LimitError):
                total = self.totals.add(adding.name, adding.amount, TTL_MS)
                # Each read that is recorded after this has also begun after the add.
                with self.lock:
                    self.record(Added(adding.name, adding.amount, total))
        except plasmid.StoreError as error:
            self.record(StoreFailed(str(error)))
        self.read()

    def read(self) -> dict[str, int]:
        with self.lock:
            totals = {name: self.totals.get(name) for name in self.totals.names()}
            self.record(Counted(totals))
        return totals

    def ends(self, skew: int) -> dict[str, tuple[float, float]]:
        """The earliest and the latest time at which each total can end, by the node's clock."""
        before = time.time()
        left = {name: self.totals.ttl_ms(name) / 1000 + skew for name in self.totals.names()}
        return {name: (before + one, time.time() + one) for name, one in left.items()}
