"""The procedures of the guide, as faults. They disturb nobody, so every promise must hold."""

from collections.abc import Iterator
from random import Random

from cluster import Cluster
from faults import fault
from layout import SECRET
from observe import checkpoint
from plan import Plan
from process import Process
from testbed import Machine

NEXT_SECRET = SECRET[::-1]


def can_reload(plan: Plan) -> bool:
    """Whether two processes of a slot can run at once, and none must live for the whole run."""
    return plan.ids != "fixed" and not plan.seconds and plan.network != "nat"


def reload(cluster: Cluster, machine: Machine, is_old: bool | None = None) -> None:
    """Start all new workers of a machine, and then end the old ones, as Gunicorn does."""
    old = [process for process in cluster.running() if process.slot.machine is machine]
    durable = [process for process in old if process.slot.is_durable]
    cluster.end(durable, Process.close)
    cluster.spawn([process.slot for process in old], is_old=is_old)
    cluster.end([process for process in old if process not in durable], Process.close)


def roll_out(cluster: Cluster, rng: Random, is_old: bool | None = None, **options: object) -> None:
    """Change options, and reload the machines in a random order."""
    for slot in cluster.layout.slots:
        slot.options.update(options)
    for machine in rng.sample(cluster.layout.machines, cluster.plan.machines):
        reload(cluster, machine, is_old)
        checkpoint(cluster)


@fault(3, is_alone=True, seconds=(0,), suits=can_reload)
def raise_limit(cluster: Cluster, rng: Random) -> Iterator[None]:
    roll_out(cluster, rng, participants=65_536 + cluster.started)
    yield


@fault(3, is_alone=True, seconds=(0,), suits=can_reload)
def join_after_reload(cluster: Cluster, rng: Random) -> Iterator[None]:
    """The seeds must lead the last machine to the cluster, although the workers have new ports."""
    *others, last = cluster.layout.machines
    cluster.end([cluster.latest[slot] for slot in cluster.layout.on(last)], Process.close)
    for machine in rng.sample(others, len(others)):
        reload(cluster, machine)
    checkpoint(cluster)
    yield


@fault(2, is_alone=True, seconds=(0,), suits=lambda plan: can_reload(plan) and plan.secret)
def rotate_secret(cluster: Cluster, rng: Random) -> Iterator[None]:
    old = cluster.layout.slots[0].options["secrets"][0]
    new = SECRET if old == NEXT_SECRET else NEXT_SECRET
    for secrets in [old, new], [new, old], [new]:
        roll_out(cluster, rng, secrets=secrets)
    yield


def can_add_secret(plan: Plan) -> bool:
    return can_reload(plan) and not plan.secret


@fault(6, is_alone=True, seconds=(0,), suits=can_add_secret)
def add_and_remove_secret(cluster: Cluster, rng: Random) -> Iterator[None]:
    for secrets, is_optional in ([SECRET], True), ([SECRET], False), ([SECRET], True), ([], False):
        roll_out(cluster, rng, secrets=secrets, accept_unsealed=is_optional)
    yield


@fault(3, is_alone=True, seconds=(0,), suits=lambda plan: can_reload(plan) and plan.old > 0)
def roll_back_and_upgrade(cluster: Cluster, rng: Random) -> Iterator[None]:
    for is_old in cluster.plan.old > 0, False:
        roll_out(cluster, rng, is_old)
    yield
