"""Backups and their restores, as faults. They disturb nobody, so every promise must hold."""

import os
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from random import Random

import observe
from checkers.common import SAVED_WITHIN
from cluster import Cluster
from events import TOTALS, Restored
from faults import fault
from layout import Slot
from patience import pauses
from plan import Plan
from procedures import can_reload
from process import Process
from testbed import TODAY, TODAYS_COMMAND, Remote
from values import labels

OWN_NETWORK = ["unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]


def can_restore(plan: Plan) -> bool:
    """Whether another machine keeps what is written after the backup."""
    return can_reload(plan) and plan.data_dirs > 0 and plan.machines > 1


def slot_with_directory(cluster: Cluster, rng: Random) -> Slot:
    return rng.choice([slot for slot in cluster.layout.slots if "data_dir" in slot.options])


def restore(cluster: Cluster, slot: Slot, backup: str) -> None:
    """Close the processes of a machine, and give their successors a copy of the directory."""
    slots = cluster.layout.on(slot.machine)
    cluster.end(cluster.mortal_in(slots), Process.close)
    shutil.rmtree(slot.options["data_dir"])
    for one in slots:
        if "data_dir" in one.options:
            one.options["data_dir"] = backup


@fault(3, is_alone=True, seconds=(0,), suits=can_restore)
def restore_backup(cluster: Cluster, rng: Random) -> Iterator[None]:
    """The workers of a machine restart from an older copy of their data directory."""
    slot = slot_with_directory(cluster, rng)
    slots, directory = cluster.layout.on(slot.machine), slot.options["data_dir"]
    cluster.end(cluster.mortal_in(slots), Process.close)
    backup = shutil.copytree(directory, f"{directory}-{cluster.started}")
    cluster.start(slots)
    observe.checkpoint(cluster)
    restore(cluster, slot, backup)
    yield


def lone_node(cluster: Cluster, **options: object) -> Remote:
    """Start a node that reaches no member, so that none can fill in what a backup lacks."""
    remote = Remote(TODAY, OWN_NETWORK, patience=partial(pauses, cluster.plan.deadline))
    remote.run("node = plasmid.Node('chaos', **options); node.wait_ready()", options=options)
    return remote


def record_restored(cluster: Cluster, node: Remote, since: float, store: str | None) -> None:
    node.run("totals = node.totals(prefix)", prefix=TOTALS)
    totals = node.run("{name: totals.get(name) for name in totals.names()}")
    cluster.record(Restored(since, store, labels(node.run("list(node.shared.items())")), totals))


def copy_slowly(directory: Path, copy: Path, wait: Callable[[], None]) -> None:
    """Copy as tar does: list the names once, and read each file up to the size that it had."""
    copy.mkdir()
    paths = list(directory.iterdir())
    wait()
    for path in paths:
        with suppress(FileNotFoundError), path.open("rb", buffering=0) as file:
            size = os.fstat(file.fileno()).st_size
            start = file.read(size // 2)
            wait()
            (copy / path.name).write_bytes(start + file.read(size - len(start)))


@fault(3, is_alone=True, seconds=(0,), suits=can_restore)
def restore_live_copy(cluster: Cluster, rng: Random) -> Iterator[None]:
    """A slow program copies a data directory while the workers rewrite its files."""
    slot, since = slot_with_directory(cluster, rng), time.time()
    directory = slot.options["data_dir"]
    backup = f"{directory}-{cluster.started}"

    def churn() -> None:
        for process in cluster.mortal_in(cluster.layout.on(slot.machine)):
            process.call("ballast.burst", 30, 50_000)
        time.sleep(1)

    observe.calm(cluster, since, SAVED_WITHIN)
    copy_slowly(Path(directory), Path(backup), churn)
    trial = shutil.copytree(backup, f"{backup}-trial")
    with lone_node(cluster, data_dir=trial) as node:
        record_restored(cluster, node, since, directory)
    shutil.rmtree(trial)
    restore(cluster, slot, backup)
    yield


def command(cluster: Cluster, beside: Remote, secrets: list[str], *words: str | Path) -> bytes:
    """Run the command `plasmid` on the machine of a process, and return its output."""
    enter = ["nsenter", "--net", "--uts", "--target", str(beside.process.pid)]
    variables = {"PLASMID_CLUSTER": "chaos", "PLASMID_SECRETS": ",".join(secrets)}
    line = [*enter, TODAYS_COMMAND, f"--timeout={cluster.plan.deadline}s", *words]
    return subprocess.check_output(line, env=os.environ | variables)


# At a limit, the command may refuse an import.
@fault(3, is_alone=True, seconds=(0,), suits=lambda plan: not plan.limit)
def export_and_import(cluster: Cluster, rng: Random) -> Iterator[None]:
    """An export must fill a new cluster. In its own cluster, it must change nothing."""
    member, file = rng.choice(cluster.running()), cluster.directory / "export.json"
    in_cluster = partial(command, cluster, member.remote, member.slot.options.get("secrets", []))
    with observe.paused(cluster):
        since = time.time()
        file.write_bytes(in_cluster("export"))
        with lone_node(cluster) as node:
            command(cluster, node, [], "import", file)
            record_restored(cluster, node, since, None)
        in_cluster("import", file, "--all")
    yield
