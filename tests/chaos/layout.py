"""The machines of a run, and the slots in which its processes run."""

import random
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from plan import Plan
from testbed import HERE, Machine, shell
from values import VALUE_BYTES

SECRET = "0123456789abcdef" * 4
# The build of shim.c, in the directory of a run.
SHIM = "shim.so"


@dataclass(frozen=True, eq=False)
class Slot:
    """A place for one process at a time."""

    name: str
    machine: Machine
    options: dict[str, Any]
    # No fault ends the process of a steady slot.
    is_steady: bool = False
    # The process closes as soon as it has written, and gets no successor.
    is_script: bool = False

    @property
    def is_durable(self) -> bool:
        return "path" in self.options

    @property
    def is_hidden(self) -> bool:
        return self.options.get("listen") == ""


class Layout:
    """Creates the machines. Call this only in new network and mount namespaces."""

    def __init__(self, plan: Plan, directory: Path, options: dict[str, Any]) -> None:
        self.plan, self.directory = plan, directory
        is_nat = plan.network == "nat"
        shell(f"cc -shared -fPIC -o '{directory / SHIM}' '{HERE}/shim.c' -ldl")
        shell("ip link set lo up; ip link add br0 up type bridge")
        self.machines = [Machine(number + 1) for number in range(plan.machines)]
        for machine in self.machines:
            machine.set_ip(self.ip(machine.number))
            self.disk(machine).mkdir()
            # A disk in memory can be filled, and its speed does not depend on other programs.
            shell(f"mount -t tmpfs -o size=256m tmpfs '{self.disk(machine)}'")
            if is_nat and machine.number > 1:
                machine.filter("iif eth0 ct state new drop", "nat")
        self.seeds = [self.ip(one.number) for one in self.machines[: 1 if is_nat else plan.seeds]]
        self.seeds_file = directory / "seeds"
        self.seeds_file.write_text(self.ip(99))
        self.slots = self.choose_slots(options)

    def ip(self, number: int) -> str:
        return f"fd00:9::{number}" if self.plan.network == "ipv6" else f"10.9.0.{number}"

    def disk(self, machine: Machine) -> Path:
        return self.directory / machine.name

    def on(self, *machines: Machine) -> list[Slot]:
        return [slot for slot in self.slots if slot.machine in machines]

    def choose_slots(self, limits: dict[str, Any]) -> list[Slot]:
        plan, rng, slots = self.plan, random.Random(f"{self.plan.seed} slots"), []
        common = {
            "seeds": [f"file:{self.seeds_file}"] if plan.seeds_file else self.seeds,
            "change_records": plan.change_records,
            "value_bytes": VALUE_BYTES,
            **limits,
        }
        everywhere = "::" if plan.network == "ipv6" else "0.0.0.0"
        common |= {"secrets": [SECRET]} if plan.secret else {"listen": everywhere}
        stored = rng.sample(self.machines, plan.data_dirs)
        durable = rng.sample(self.machines, plan.durable)
        for machine in self.machines:
            options = common | {"zone": "ab"[machine.number % 2]}
            for number in range(plan.workers):
                own = {"shared_memory": rng.random() >= plan.no_ring}
                if machine in stored:
                    own["data_dir"] = str(self.disk(machine) / "data")
                if rng.random() < plan.hidden and number > 0:
                    own["listen"] = ""
                is_steady = plan.seconds > 0 and number == 0
                slots.append(Slot(f"{machine.name}w{number}", machine, options | own, is_steady))
            if machine in durable:
                is_relaxed = plan.relaxed and machine is durable[0]
                own = {"path": str(self.disk(machine) / "state"), "relaxed": is_relaxed}
                slots.append(Slot(f"{machine.name}d", machine, options | own))
        return slots
