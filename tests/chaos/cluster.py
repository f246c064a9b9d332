"""The running cluster: its processes, and what faults have done to them."""

import random
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, TypeVar

from events import Disturbed, Recorder
from layout import Layout, Slot
from patience import pauses
from plan import Plan
from process import Process
from testbed import Machine

Item = TypeVar("Item")
Result = TypeVar("Result")


def each(function: Callable[[Item], Result], items: Iterable[Item]) -> list[Result]:
    """Call a function for all items at the same time."""
    with ThreadPoolExecutor(32) as pool:
        return list(pool.map(function, items))


class Cluster:
    def __init__(self, plan: Plan, directory: Path, options: dict[str, Any]) -> None:
        self.plan, self.directory = plan, directory
        self.layout = Layout(plan, directory, options)
        self.record = Recorder(directory / "controller.jsonl")
        self.builds = random.Random(f"{plan.seed} builds")
        self.began, self.started = time.monotonic(), 0
        self.latest: dict[Slot, Process] = {}
        self.full_disks: set[Machine] = set()
        # These two cover the time since the last checkpoint.
        self.disturbed: set[Slot] = set()
        self.ended: list[Process] = []

    def say(self, text: str) -> None:
        print(f"{time.monotonic() - self.began:7.1f} {text}", flush=True)

    def running(self) -> list[Process]:
        processes = (self.latest.get(slot) for slot in self.layout.slots)
        return [process for process in processes if process and not process.has_ended]

    def awake(self) -> list[Process]:
        return [process for process in self.running() if not process.is_frozen]

    def mortal(self) -> list[Process]:
        """The processes that a fault may end."""
        return [process for process in self.awake() if not process.slot.is_steady]

    def mortal_in(self, slots: list[Slot]) -> list[Process]:
        return [process for process in self.mortal() if process.slot in slots]

    def undisturbed(self) -> list[Process]:
        """The processes that have run since the last checkpoint, and must reach each other."""
        settled = [process for process in self.running() if process.settled_id]
        return [process for process in settled if process.slot not in self.disturbed]

    def start(self, slots: Iterable[Slot], die_after: float = 0, **options: object) -> None:
        """Start a process in each of the slots that has none."""
        taken = {process.slot for process in self.running()}
        self.spawn([slot for slot in slots if slot not in taken], die_after, None, **options)

    def spawn(
        self, slots: list[Slot], die_after: float = 0, is_old: bool | None = None, **options: object
    ) -> None:
        """Start a process in each of the slots, even beside a running one."""

        def start(process: Process) -> None:
            process.load(options)
            process.start(die_after)

        # A durable node may refuse to start on a full disk.
        slots = [one for one in slots if not (one.is_durable and one.machine in self.full_disks)]
        each(start, [self.add_process(slot, is_old) for slot in slots])

    def add_process(self, slot: Slot, is_old: bool | None = None) -> Process:
        """Return a process that is yet to be loaded. By default, the plan chooses its release."""
        self.started += 1
        runs_old = self.builds.random() < self.plan.old if is_old is None else is_old
        process = Process(self.plan, self.started, slot, runs_old, self.directory, self.record)
        self.latest[slot] = process
        return process

    def end(self, processes: list[Process], how: Callable[[Process], None]) -> None:
        self.disturb_dependents("end", [process.slot for process in processes])
        self.ended += processes
        each(how, processes)

    def disturb(self, fault: str, slots: Iterable[Slot]) -> None:
        """Declare that a fault is about to cut these slots off. All others must stay in touch."""
        slots = list(slots)
        self.disturb_dependents(fault, slots, also=slots)

    def disturb_dependents(self, fault: str, slots: list[Slot], also: Iterable[Slot] = ()) -> None:
        """A node that nobody can call depends on the nodes that it has called."""
        has_callee = any(slot.machine.number == 1 for slot in slots)
        is_total = self.plan.network == "nat" and has_callee
        victims = {*also, *(slot for slot in self.layout.slots if slot.is_hidden or is_total)}
        self.disturbed |= victims
        self.record(Disturbed(fault, sorted(slot.name for slot in victims)))

    def poll(self, look: Callable[[], Result], is_done: Callable[[Result], bool]) -> Result:
        """Return the first result that is done, or the last one before the deadline."""
        for seconds in pauses(self.plan.deadline):
            if is_done(result := look()):
                break
            time.sleep(seconds)
        return result
