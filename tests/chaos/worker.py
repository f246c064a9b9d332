"""One process of the cluster: a node, its workload and its readers. The controller calls it."""

import asyncio
import logging
import os
import random
import signal
import threading
import time
import traceback
from collections.abc import AsyncIterable, Callable, Iterable
from contextlib import suppress
from pathlib import Path
from typing import Any

from ballast import BALLAST, Ballast
from chat import Chat
from counting import Counting
from events import WORKLOAD, Broken, Closed, Logged, Ready, Recorder, Started, StoreFailed
from mirrors import FeedMirror, ViewMirror
from pulse import Pulse
from shim import Shim
from values import labels
from workload import Workload

import plasmid


class Worker(logging.Handler):
    """With `die_after`, the process kills itself that many seconds after it calls `Node`."""

    def __init__(
        self,
        history: Path,
        number: int,
        seed: int,
        owner: str,
        id: str | None,
        options: dict[str, Any],
        skew: int,
        die_after: float,
    ) -> None:
        super().__init__()
        self.record, self.seed = Recorder(history, number), f"{seed} {number}"
        self.is_closing, self.effort = False, 1.0
        logging.getLogger("plasmid").addHandler(self)
        self.shim, self.pulse = Shim(skew), Pulse(self.record)
        self.start(self.pulse.run)

        signal.setitimer(signal.ITIMER_REAL, die_after)
        self.node = node = plasmid.Node("chaos", id, **options)
        self.record(Started(self.shared_keys() | labels(node.host.items())))
        self.start(self.get_ready)

        self.feeds = {"thread": FeedMirror(self.record), "asyncio": FeedMirror()}
        self.shared_view, self.own_view = ViewMirror(self.record), ViewMirror(self.record)
        self.start(self.follow, node.changes(prefix=WORKLOAD), self.feeds["thread"])
        self.start(self.follow, node.live(WORKLOAD).diffs(), self.own_view)
        self.start(asyncio.run, self.follow_in_event_loop())

        self.work = work = Workload(node, self.record, owner)
        self.ballast = Ballast(node, options.get("secrets", []))
        self.counting, self.chat = Counting(node, self.record), Chat(node, self.record)
        self.start(self.chat.listen)
        # The steps, and how often each runs in a second.
        rates = {work.shared_step: 4, work.own_step: 1.5, work.wait_step: 0.5, work.read_step: 2}
        rates |= {self.counting.step: 1, self.chat.say_step: 2}
        self.gates = [threading.Lock() for _ in rates]
        for gate, (step, rate) in zip(self.gates, rates.items(), strict=True):
            self.start(self.repeat, step, rate, gate)

    def emit(self, record: logging.LogRecord) -> None:
        self.record(Logged(record.getMessage()))

    def start(self, function: Callable[..., object], *arguments: object) -> None:
        def run() -> None:
            try:
                function(*arguments)
            except Exception as error:
                is_closed = isinstance(error, plasmid.ClosedError | plasmid.LeftError)
                if not (is_closed and self.is_closing):
                    self.record(Broken(f"has met an exception:\n{traceback.format_exc()}"))

        threading.Thread(target=run, daemon=True).start()

    def shared_keys(self) -> dict[str, str]:
        return labels(self.node.shared.items())

    def get_ready(self) -> None:
        self.node.wait_ready()
        self.record(Ready(self.shared_keys()))

    def repeat(self, step: Callable[..., None], rate: float, gate: threading.Lock) -> None:
        rng = random.Random(f"{self.seed} {step.__name__}")
        while True:
            time.sleep(rng.expovariate(rate))
            # A starved process works less. Otherwise its node could fall behind for good.
            self.pulse.is_calm.wait(timeout=10 / rate)
            if random.random() < self.effort:
                with gate:
                    step(rng)

    @staticmethod
    def follow(source: Iterable[Any], mirror: FeedMirror | ViewMirror) -> None:
        for item in source:
            mirror.apply(item)

    async def follow_in_event_loop(self) -> None:
        rng = random.Random(self.seed)

        async def follow_slowly(
            source: AsyncIterable[Any], mirror: FeedMirror | ViewMirror
        ) -> None:
            async for item in source:
                mirror.apply(item)
                if rng.random() < 0.02:
                    await asyncio.sleep(rng.uniform(0, 0.5))

        await asyncio.gather(
            follow_slowly(self.node.changes(prefix=WORKLOAD), self.feeds["asyncio"]),
            follow_slowly(self.node.shared.live(WORKLOAD).diffs(), self.shared_view),
        )

    # The controller calls the following methods, and those of the parts.

    def pause(self) -> None:
        self.node.wait_ready()
        self.stop_steps()

    def stop_steps(self) -> None:
        for gate in self.gates:
            gate.acquire()

    def resume(self) -> None:
        for gate in self.gates:
            gate.release()

    def set_effort(self, effort: float) -> None:
        """Take only this share of the steps."""
        self.effort = effort

    def probe(self, key: str) -> tuple[str, str, str | None] | None:
        """Set a shared key that the workload leaves alone. Return the arguments for `has`."""
        written = self.work.write({key: 0})
        return written and (key, written[key], None)

    def probe_own(self) -> tuple[str, str, str | None] | None:
        key = f"{self.work.own}probe"
        written = self.work.write({key: 0}, is_shared=False)
        return written and (key, written[key], self.node.id)

    def write_each_kind(self, key: str) -> None:
        """Set a shared key and an own key, send a message, and add to a total."""
        self.stop_steps()
        self.probe(key)
        self.probe_own()
        for step in self.chat.say_step, self.counting.step:
            step(random.Random(self.seed))
        self.resume()

    def has(self, key: str, value: str, owner: str | None) -> bool:
        held = self.node.get(key, participant=owner) if owner else self.node.shared.get(key)
        return held == value

    def ring_state(self) -> int | None:
        """Return the number of gaps that the node has found in its ring, if it has one."""
        has_ring = self.node.report()["shared_memory"]
        return self.node.stats()["ring_gaps"] if has_ring else None

    def confirm_and_die(self, key: str, peers: int) -> None:
        self.probe(key)
        self.work.wait_seen(peers, timeout=1)
        os.kill(os.getpid(), signal.SIGKILL)

    def alive(self) -> list[str]:
        return [member.id for member in self.node.members() if member.state == "alive"]

    def dump(self) -> dict[str, Any]:
        """Return the node's address, and the fields of a `Dump` that the process knows."""
        node, shared = self.node, list(self.node.shared.items())
        members = {member.id: member.state for member in node.members()}
        own = {member: labels(node.host.items(member)) for member in members}
        pages = int(Path("/proc/self/statm").read_text().split()[1])
        return {
            "id": node.id,
            "address": node.address,
            "shared": labels(shared),
            "own": {member: keys for member, keys in own.items() if keys},
            "members": members,
            "mirrors": {name: feed.state(node.id) for name, feed in self.feeds.items()},
            "shared_view": self.shared_view.copy(),
            "own_view": self.own_view.by_member(),
            "ballast": sum(key.startswith(BALLAST) for key, _ in shared),
            "stats": node.stats(),
            "descriptors": len(os.listdir("/proc/self/fd")),
            "threads": len(os.listdir("/proc/self/task")),
            "resident_bytes": pages * os.sysconf("SC_PAGE_SIZE"),
            "totals": self.counting.read(),
            "ends": self.counting.ends(self.shim.skew),
        }

    def close_node(self) -> None:
        """Close the node while the other threads are in their calls."""
        self.is_closing, since = True, time.time()
        try:
            # The checkers read the same text in the log, which the last release has too.
            with suppress(getattr(plasmid, "UnconfirmedError", ())):
                self.node.close()
            self.record(Closed(since))
        except plasmid.StoreError as error:
            self.record(StoreFailed(str(error)))
