"""Faults in which processes start or end at an awkward moment."""

import itertools
import time
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from random import Random

from cluster import Cluster, each
from faults import fault, has_detours, isolated
from observe import probe_key
from plan import Plan
from process import Process

ENDINGS = [Process.close, Process.terminate, Process.kill]
SCRIPTS = 6


@fault(6, suits=lambda plan: plan.seeds == 1 and not plan.seconds)
def restart_only_seed(cluster: Cluster, rng: Random) -> Iterator[None]:
    """The new processes know no other machine, so the cluster must find them."""
    slots = cluster.layout.on(cluster.layout.machines[0])
    cluster.end(cluster.mortal_in(slots), rng.choice(ENDINGS))
    cluster.start(slots)
    yield


def has_second_seed(plan: Plan) -> bool:
    return has_detours(plan) and plan.seeds == 2


@fault(3, is_alone=True, seconds=(0,), suits=has_second_seed)
def silent_seed(cluster: Cluster, _: Random) -> Iterator[None]:
    """The last machine restarts, and must get ready through the second seed."""
    first, *_others, last = cluster.layout.machines
    slots = cluster.layout.on(last)
    with isolated(cluster, "silent_seed", first):
        cluster.end(cluster.mortal_in(slots), Process.close)
        cluster.start(slots)
        each(lambda process: process.call("node.wait_ready"), cluster.mortal_in(slots))
        yield


@fault(3, is_alone=True, seconds=(0,), suits=lambda plan: plan.workers > 1 and not plan.seconds)
def overlap_last_close(cluster: Cluster, rng: Random) -> Iterator[None]:
    """A node starts while its sibling closes as the last member of the cluster."""
    closing, starting = rng.sample(cluster.layout.on(rng.choice(cluster.layout.machines)), 2)
    last = cluster.latest[closing]
    cluster.end([process for process in cluster.running() if process is not last], Process.close)
    new = cluster.add_process(starting)
    new.load({})
    each(lambda act: act(), [new.start, partial(cluster.end, [last], Process.close)])
    yield


@fault(4, is_alone=True, seconds=(0,))
def scripts(cluster: Cluster, rng: Random) -> Iterator[None]:
    """Many processes of one machine start at once, write each kind of data, and close."""
    model = cluster.layout.on(rng.choice(cluster.layout.machines))[0]
    slots = [replace(model, name=f"{model.name}s{at}", is_script=True) for at in range(SCRIPTS)]
    processes = [cluster.add_process(slot) for slot in slots]
    each(lambda process: process.load({}), processes)

    def run(process: Process) -> None:
        process.start()
        process.call("write_each_kind", probe_key(process))
        process.close()

    cluster.end(processes, run)
    yield


@fault(4, seconds=(0,))
def end_behind_partition(cluster: Cluster, rng: Random) -> Iterator[None]:
    """The processes of a machine write what no other machine gets, and end in different ways."""
    machine = rng.choice(cluster.layout.machines)
    with isolated(cluster, "end_behind_partition", machine):
        time.sleep(rng.uniform(0, 2))
        processes = cluster.mortal_in(cluster.layout.on(machine))
        endings = itertools.cycle(rng.sample(ENDINGS, len(ENDINGS)))
        for process, ending in zip(processes, endings, strict=False):
            process.call("write_each_kind", probe_key(process))
            cluster.end([process], ending)
        yield
