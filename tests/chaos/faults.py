"""The faults. Each begins before its `yield`, and heals after it.

A fault declares with `cluster.disturb` whom it may cut off. The checkers hold all other nodes to
every promise. After an episode, each empty slot gets a new process.
"""

import errno
import itertools
import signal
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from functools import partial
from random import Random
from typing import Any

from cluster import Cluster
from observe import checkpoint, paused, probe_key
from plan import Plan
from process import Process
from testbed import Machine

# A node reports a member after 10 s of silence. A fault that lasts this long shows whether it does.
VERDICT_SECONDS = 16


@dataclass(frozen=True)
class Fault:
    name: str
    run: Callable[[Cluster, Random], AbstractContextManager[None]]
    weight: float
    # No other fault overlaps with this one.
    is_alone: bool = False
    # The fault lasts for at least one of these times.
    seconds: tuple[float, ...] = (1, 3)
    suits: Callable[[Plan], bool] = lambda _: True


FAULTS: dict[str, Fault] = {}
Generator = Callable[[Cluster, Random], Iterator[None]]


def fault(weight: float, **fields: Any) -> Callable[[Generator], Generator]:
    def register(function: Generator) -> Generator:
        name = function.__name__
        FAULTS[name] = Fault(name, contextmanager(function), weight, **fields)
        return function

    return register


def one(rng: Random, processes: list[Process]) -> list[Process]:
    return rng.sample(processes, min(1, len(processes)))


def of_one_machine(cluster: Cluster, rng: Random, processes: list[Process]) -> list[Process]:
    machine = rng.choice(cluster.layout.machines)
    return [process for process in processes if process.slot.machine is machine]


@contextmanager
def repeating(step: Callable[[], None]) -> Iterator[None]:
    """Repeat a step in another thread. Its exception is raised at the end."""
    is_over = threading.Event()

    def repeat() -> None:
        while not is_over.is_set():
            step()

    with ThreadPoolExecutor(1) as pool:
        result = pool.submit(repeat)
        try:
            yield
        finally:
            is_over.set()
        result.result()


@fault(2, seconds=(25,))
def linger(_cluster: Cluster, _: Random) -> Iterator[None]:
    """The other faults of the episode last for longer than senders keep their messages."""
    yield


# Processes end.


@contextmanager
def end(how: Callable[[Process], None], whom: str, cluster: Cluster, rng: Random) -> Iterator[None]:
    victims = cluster.mortal()
    if whom == "one":
        victims = one(rng, victims)
    elif whom == "machine":
        victims = of_one_machine(cluster, rng, victims)
    cluster.end(victims, how)
    yield


ENDS = [
    Fault("kill", partial(end, Process.kill, "one"), weight=8),
    Fault("kill_machine", partial(end, Process.kill, "machine"), weight=4),
    Fault("kill_all", partial(end, Process.kill, "all"), weight=2),
    Fault("close", partial(end, Process.close, "one"), weight=8, seconds=(3,)),
    Fault("close_machine", partial(end, Process.close, "machine"), weight=4),
    Fault("close_all", partial(end, Process.close, "all"), weight=2),
    Fault("terminate", partial(end, Process.terminate, "one"), weight=4),
    Fault("terminate_all", partial(end, Process.terminate, "all"), weight=2),
]
FAULTS |= {ending.name: ending for ending in ENDS}


@fault(8)
def restart(cluster: Cluster, rng: Random) -> Iterator[None]:
    """Processes are replaced at once, one after the other."""
    mortal = cluster.mortal()
    for process in rng.sample(mortal, min(2, len(mortal))):
        cluster.end([process], rng.choice([Process.kill, Process.close]))
        cluster.start([process.slot])
    yield


@fault(4)
def crash_loop(cluster: Cluster, rng: Random) -> Iterator[None]:
    """Processes die during or just after their constructor."""
    for process in one(rng, cluster.mortal()):
        cluster.end([process], Process.kill)
        for _ in range(3):
            cluster.start([process.slot], die_after=rng.choice([0.001, 0.003, 0.01, 0.03, 0.1]))
    yield


@fault(4)
def confirm_and_die(cluster: Cluster, rng: Random) -> Iterator[None]:
    def die(process: Process) -> None:
        process.end_by("worker.confirm_and_die(key, 2)", signal.SIGKILL, key=probe_key(process))

    cluster.end(one(rng, cluster.mortal()), die)
    yield


# Processes stall, or are overtaken.


@contextmanager
def frozen(cluster: Cluster, processes: list[Process]) -> Iterator[None]:
    cluster.disturb("freeze", [process.slot for process in processes])
    for process in processes:
        process.is_frozen = True
        process.signal(signal.SIGSTOP)
    yield
    for process in processes:
        process.signal(signal.SIGCONT)
        process.is_frozen = False


@fault(5)
def pause(cluster: Cluster, rng: Random) -> Iterator[None]:
    with frozen(cluster, one(rng, cluster.awake())):
        time.sleep(rng.uniform(0.5, 4))
    yield


@fault(4)
def freeze(cluster: Cluster, rng: Random) -> Iterator[None]:
    with frozen(cluster, one(rng, cluster.awake())):
        yield


@fault(2)
def freeze_machine(cluster: Cluster, rng: Random) -> Iterator[None]:
    with frozen(cluster, of_one_machine(cluster, rng, cluster.awake())):
        yield


@fault(2, is_alone=True, seconds=(VERDICT_SECONDS,))
def throttle(cluster: Cluster, rng: Random) -> Iterator[None]:
    """A third of the processes run for only 5 of each 100 milliseconds."""
    slow = rng.sample(cluster.awake(), len(cluster.awake()) // 3)
    cluster.disturb("throttle", [process.slot for process in slow])

    def stop_and_go() -> None:
        for number, seconds in (signal.SIGSTOP, 0.095), (signal.SIGCONT, 0.005):
            for process in slow:
                process.signal(number)
            time.sleep(seconds)

    for process in slow:
        process.is_throttled = True
    with repeating(stop_and_go):
        yield
    for process in slow:
        process.is_throttled = False


@fault(4)
def burst(cluster: Cluster, rng: Random) -> Iterator[None]:
    """One process writes more than the ring holds."""
    for process in one(rng, cluster.awake()):
        process.call("ballast.burst", 300, 10_000)
    yield


def has_disks(plan: Plan) -> bool:
    return plan.data_dirs + plan.durable > 0


@fault(3, seconds=(3, 6), suits=has_disks)
def slow_disk(cluster: Cluster, _: Random) -> Iterator[None]:
    """Each `fsync` of the running processes takes 300 ms. This disturbs nobody."""
    for process in cluster.awake():
        process.call("shim.delay_syncs", 300)
    yield
    for process in cluster.awake():
        process.call("shim.delay_syncs", 0)


@fault(4, seconds=(3, 6), suits=has_disks)
def full_disk(cluster: Cluster, rng: Random) -> Iterator[None]:
    layout = cluster.layout
    stores = [slot for slot in layout.slots if slot.is_durable or "data_dir" in slot.options]
    machine = rng.choice(stores).machine
    cluster.disturb("full_disk", layout.on(machine))
    cluster.full_disks.add(machine)
    filler = layout.disk(machine) / "filler"
    with filler.open("wb", buffering=0) as file:
        try:
            while True:
                file.write(bytes(1 << 20))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
    yield
    filler.unlink()
    cluster.full_disks.remove(machine)


# A clock is wrong for a moment. The writers pause, because checkers order writes by their times.


def set_clock_ahead(cluster: Cluster, rng: Random, hours: int) -> None:
    processes = of_one_machine(cluster, rng, cluster.running())
    with paused(cluster):
        for seconds in hours * 3600, 0:
            for process in processes:
                process.call("shim.shift_clock", seconds)
            time.sleep(2)


@fault(3, is_alone=True)
def clock_jump(cluster: Cluster, rng: Random) -> Iterator[None]:
    """The clock passes the timeouts of members and of messages."""
    set_clock_ahead(cluster, rng, hours=2)
    yield


@fault(2, is_alone=True)
def clock_leap(cluster: Cluster, rng: Random) -> Iterator[None]:
    """The clock also passes the ends of the totals."""
    set_clock_ahead(cluster, rng, hours=48)
    yield


# The network fails.

CUTS = {
    "drop": "drop",
    "reset": "tcp flags & rst == 0 reject with tcp reset",
    "no calls": "tcp flags & (syn | ack) == syn drop",
    "small packets": "meta length > 600 drop",
}


@contextmanager
def filtered(name: str, routes: list[tuple[Machine, Machine]], rule: str) -> Iterator[None]:
    """Apply an nftables rule to the TCP packets of each route, which is (sender, receiver)."""
    for sender, receiver in routes:
        receiver.filter(f"ether saddr {sender.mac} meta l4proto tcp {rule}", name)
    yield
    for receiver in {receiver for _, receiver in routes}:
        receiver.remove_filter(name)


def isolated(cluster: Cluster, name: str, machine: Machine) -> AbstractContextManager[None]:
    """Drop all packets from and to a machine."""
    routes = itertools.permutations(cluster.layout.machines, 2)
    cluster.disturb(name, cluster.layout.on(machine))
    return filtered(name, [route for route in routes if machine in route], CUTS["drop"])


def cut_off(cluster: Cluster, rng: Random, name: str, rule: str, ways: int) -> Iterator[None]:
    machines = rng.sample(cluster.layout.machines, cluster.plan.machines)
    count = rng.randint(1, len(machines) // 2)
    side, others = machines[:count], machines[count:]
    outward = [(one, other) for one in side for other in others]
    inward = [(other, one) for one, other in outward]
    routes = [route for way in rng.sample([outward, inward], ways) for route in way]
    cluster.disturb(name, cluster.layout.on(*side))
    with filtered(name, routes, rule):
        yield


@fault(5, seconds=(VERDICT_SECONDS,))
def partition(cluster: Cluster, rng: Random) -> Iterator[None]:
    yield from cut_off(cluster, rng, "partition", CUTS["drop"], ways=2)


@fault(3, seconds=(VERDICT_SECONDS,))
def one_way(cluster: Cluster, rng: Random) -> Iterator[None]:
    yield from cut_off(cluster, rng, "one_way", CUTS["drop"], ways=1)


@fault(10, seconds=(2, 6, VERDICT_SECONDS))
def firewall(cluster: Cluster, rng: Random) -> Iterator[None]:
    rule = rng.choice(list(CUTS.values()))
    yield from cut_off(cluster, rng, "firewall", rule, ways=rng.choice([1, 2]))


def has_detours(plan: Plan) -> bool:
    return plan.machines > 2 and plan.network != "nat"


@fault(3, is_alone=True, seconds=(VERDICT_SECONDS,), suits=has_detours)
def broken_route(cluster: Cluster, rng: Random) -> Iterator[None]:
    """This disturbs nobody, because a third machine reaches both ends."""
    sender, receiver = rng.sample(cluster.layout.machines, 2)
    cluster.disturb("broken_route", [])
    with filtered("broken_route", [(sender, receiver)], CUTS["drop"]):
        yield


@fault(2, is_alone=True, seconds=(VERDICT_SECONDS,), suits=has_detours)
def loss(cluster: Cluster, _: Random) -> Iterator[None]:
    """All routes lose a fifth of their packets. This disturbs nobody either."""
    routes = list(itertools.permutations(cluster.layout.machines, 2))
    cluster.disturb("loss", [])
    with filtered("loss", routes, "numgen random mod 100 < 20 drop"):
        yield


@fault(2, is_alone=True, seconds=(VERDICT_SECONDS,), suits=lambda plan: not plan.limit)
def full_link(cluster: Cluster, rng: Random) -> Iterator[None]:
    """A process writes more than the link of its machine carries. This disturbs nobody."""
    writer, numbers = rng.choice(cluster.awake()), itertools.cycle(range(4))

    def flood() -> None:
        writer.call("ballast.set_noise", next(numbers), 30_000)
        time.sleep(0.1)

    cluster.disturb("full_link", [])
    writer.slot.machine.run("tc qdisc add dev eth0 root tbf rate 1mbit burst 16k latency 200ms")
    with repeating(flood):
        yield
    writer.slot.machine.run("tc qdisc del dev eth0 root")


@contextmanager
def moved(cluster: Cluster) -> Iterator[None]:
    """Give new addresses to all machines but the last, and so to the seeds."""
    layout = cluster.layout
    for offset in 100, 0:
        cluster.disturb("move", layout.slots)
        for machine in layout.machines[:-1]:
            machine.set_ip(layout.ip(machine.number + offset))
        if offset:
            yield


@fault(2, is_alone=True, seconds=(0,), suits=has_detours)
def move(cluster: Cluster, _: Random) -> Iterator[None]:
    with moved(cluster):
        checkpoint(cluster)
    yield


def has_durable_nodes_everywhere(plan: Plan) -> bool:
    return has_detours(plan) and plan.durable == plan.machines and not plan.seconds


@fault(8, is_alone=True, seconds=(0,), suits=has_durable_nodes_everywhere)
def restart_without_seeds(cluster: Cluster, _: Random) -> Iterator[None]:
    """All nodes restart, and most have new addresses. Only their files lead them together."""
    layout = cluster.layout
    *moving, staying = layout.machines
    files = [layout.disk(machine) / "state.peers" for machine in moving]

    def know_the_way() -> bool:
        return all(file.exists() and staying.ip in file.read_text() for file in files)

    if not cluster.poll(know_the_way, bool):
        raise TimeoutError(f"the address files lack {staying.ip}")
    cluster.end(cluster.running(), Process.kill)
    with moved(cluster):
        cluster.start(layout.slots, seeds=[])
        checkpoint(cluster)
        cluster.end(cluster.running(), Process.kill)
    yield
