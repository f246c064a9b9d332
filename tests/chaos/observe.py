"""The controller's looks at the cluster. They record states, and the waits that fail."""

import json
import random
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from operator import not_

from checkers.agreement import disagreements
from cluster import Cluster, each
from events import Broken, Confirmation, Dump
from process import Process
from pulse import common_seconds
from values import MAX_SHORT_TTL_MS


class UnsettledError(Exception):
    """The nodes do not agree or get calm, so the run cannot go on. The history shows that."""


def probe_key(process: Process) -> str:
    return f"w/probe/{process.slot.name}"


def calm(cluster: Cluster, since: float, needed: float) -> None:
    """Wait until the processes that no fault stops have been calm together for some seconds."""
    free = [process for process in cluster.awake() if not process.is_throttled]

    def look() -> float:
        return common_seconds([process.call("pulse.spans_since", since) for process in free])

    if free:
        # On a busy machine, the workload itself can be what keeps the processes from being calm.
        each(lambda process: process.call("set_effort", 0.1), free)
        seconds = cluster.poll(look, lambda seconds: seconds >= needed)
        each(lambda process: process.call("set_effort", 1), free)
        cluster.say(f"calm for {seconds:.0f} of {time.time() - since:.0f} s")
        if seconds < needed:
            # Without calm time, the checkers would judge no verdict and no delay.
            cluster.record(Broken(f"has seen {seconds:.1f} of {needed} calm seconds"))
            raise UnsettledError


def confirmation(cluster: Cluster, rng: random.Random) -> None:
    """Ask the other nodes at once whether `wait_seen` has told the truth."""
    awake = cluster.awake()
    # A lie shows best on a node that is cut off.
    writers = [process for process in awake if process.slot in cluster.disturbed] or awake
    if len(awake) < 2:
        return
    writer, peers = rng.choice(writers), rng.choice([min(3, len(awake) - 1), len(awake) - 1])
    probe = writer.call("probe", probe_key(writer))
    if probe and writer.call("work.wait_seen", peers, 0.5):
        holders = each(lambda other: other is not writer and other.call("has", *probe), awake)
        cluster.record(Confirmation(peers, sum(holders), process=writer.number))


def delivery(cluster: Cluster) -> None:
    """Wait until a shared and an own write of each undisturbed process has reached the others."""
    processes = cluster.undisturbed()
    written = [[one.call("probe", probe_key(one)), one.call("probe_own")] for one in processes]
    for writer, probes in zip(processes, written, strict=True):
        if missed := cluster.poll(partial(lacking, processes, probes), not_):
            writer.blame(f"has made writes that do not reach the processes {missed}")
            return


def sibling_reads(cluster: Cluster, rng: random.Random) -> None:
    """Let a process write, and its siblings read at once, whatever has hit the other ones."""
    plan, settled = cluster.plan, [one for one in cluster.undisturbed() if one.settled_id]
    if plan.no_ring or plan.limit or not settled:
        return
    writer = rng.choice(settled)
    ring = [one for one in settled if one.slot.machine is writer.slot.machine]
    before = [one.call("ring_state") for one in ring]
    probe = writer.call("probe", probe_key(writer))
    missed = lacking(ring, [probe])
    if missed and not cluster.poll(partial(lacking, ring, [probe]), not_):
        is_excused = None in before or before != [one.call("ring_state") for one in ring]
        if not is_excused:
            writer.blame(f"has made a write that the next reads of {missed} do not see")


def lacking(processes: list[Process], probes: list[tuple | None]) -> list[int]:
    return [
        process.number
        for process in processes
        if not all(process.call("has", *probe) for probe in probes if probe)
    ]


def detection(cluster: Cluster) -> None:
    """Wait until the undisturbed processes show each other as alive, and no silent member."""
    successors = [process.slot for process in cluster.running() if not process.settled_id]
    # A new process can take over a default id of its machine, or the id of its slot.
    reused = {slot.machine for slot in successors}
    gone = [process for process in cluster.ended if process.slot.machine not in reused]
    frozen = [process for process in cluster.running() if process.is_frozen]
    silent = {process.settled_id for process in gone + frozen} - {None}
    healthy = {process.settled_id for process in cluster.undisturbed()}

    def misjudged(observer: Process) -> dict[str, str]:
        alive = set(observer.call("alive"))
        return dict.fromkeys(silent & alive, "alive") | dict.fromkeys(healthy - alive, "not alive")

    for observer in cluster.undisturbed():
        # Starvation excuses a wrong verdict, but not that it lasts.
        if wrong := cluster.poll(partial(misjudged, observer), not_):
            observer.blame(f"still shows {wrong}")
            return


def dump(cluster: Cluster, process: Process) -> Dump:
    fields = process.call("dump")
    address = fields.pop("address")
    ip = address and address.rpartition(":")[0].strip("[]")
    # The ports that a new process always tries.
    called = (":7527", ":7528", ":7529", ":7530")
    return Dump(
        **fields,
        process=process.number,
        has_current_address=ip in (None, "127.0.0.1", "::1", process.slot.machine.ip),
        is_seed=ip in cluster.layout.seeds and address.endswith(called),
    )


@contextmanager
def paused(cluster: Cluster) -> Iterator[None]:
    """Pause all writers, wait until the nodes agree, and record that checkpoint."""
    processes = cluster.running()
    each(lambda process: process.call("pause"), processes)
    time.sleep(MAX_SHORT_TTL_MS / 1000 + abs(cluster.plan.skew))
    dumps = cluster.poll(
        lambda: each(lambda process: dump(cluster, process), processes),
        lambda dumps: not any(disagreements(dumps)),
    )
    at = time.time()
    for process, one in zip(processes, dumps, strict=True):
        process.settled_id, one.at = one.id, at
        cluster.record(one)
    if any(disagreements(dumps)):
        reports = {process.number: process.call("node.report") for process in processes}
        (cluster.directory / "reports.json").write_text(json.dumps(reports, indent=1))
        raise UnsettledError
    cluster.disturbed, cluster.ended = set(), []
    cluster.say(f"{len(processes)} nodes agree")
    yield
    each(lambda process: process.call("resume"), processes)


def checkpoint(cluster: Cluster) -> None:
    with paused(cluster):
        pass
