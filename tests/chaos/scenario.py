"""One run: episodes of faults, with a checkpoint after each."""

import itertools
import time
import traceback
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from random import Random

import backups  # noqa: F401 (it adds faults)
import lives  # noqa: F401 (it adds faults)
import observe
import procedures  # noqa: F401 (it adds faults)
from cluster import Cluster
from events import Broken
from faults import FAULTS, Fault
from limits import LIMITS, Limit
from plan import Plan
from process import Process

EPISODES = 8
# The faults of an episode last until the processes were calm for this share of the planned time,
# and for at least these seconds.
CALM_SHARE = 0.5
MIN_CALM = 1
# The calm seconds after the last checkpoint. Without them, its messages would not be judged.
FINAL_CALM = 2


def episodes(plan: Plan) -> Iterator[list[Fault]]:
    """The faults that overlap in each episode."""
    if plan.faults:
        for episode in plan.faults.split(","):
            yield [FAULTS[name] for name in episode.split("+")]
        return
    if plan.limit:
        # The nodes may be unable to agree during the first episode, and some faults wait for that.
        yield [FAULTS["close"], FAULTS["restart"]]
    rng = Random(f"{plan.seed} episodes")
    suited = [fault for fault in FAULTS.values() if fault.suits(plan)]
    for _ in itertools.count() if plan.seconds else range(EPISODES):
        first, *others = rng.choices(
            suited, [fault.weight for fault in suited], k=rng.randint(1, 4)
        )
        overlapping = [] if first.is_alone else [fault for fault in others if not fault.is_alone]
        yield list(dict.fromkeys([first, *overlapping]))


def run_episode(cluster: Cluster, faults: list[Fault], rng: Random) -> None:
    cluster.say("+".join(fault.name for fault in faults))
    with ExitStack() as stack:
        for fault in faults:
            time.sleep(rng.uniform(0.2, 1))
            stack.enter_context(fault.run(cluster, rng))
        since, seconds = time.time(), max(rng.choice(fault.seconds) for fault in faults)
        time.sleep(seconds)
        observe.confirmation(cluster, rng)
        observe.detection(cluster)
        observe.delivery(cluster)
        observe.sibling_reads(cluster, rng)
        observe.calm(cluster, since, max(seconds * CALM_SHARE, MIN_CALM))
    cluster.start(cluster.layout.slots)


def cross(cluster: Cluster, limit: Limit) -> None:
    cluster.say(f"fill {cluster.plan.limit}")
    limit.fill(cluster)
    cluster.say(f"cross {cluster.plan.limit}")
    limit.cross(cluster)


def run_episodes(cluster: Cluster, limit: Limit | None) -> None:
    plan, layout = cluster.plan, cluster.layout
    cluster.start(layout.slots)
    if plan.seeds_file:
        time.sleep(2)
        layout.seeds_file.write_text("\n".join(layout.seeds))
    observe.checkpoint(cluster)
    if limit:
        cross(cluster, limit)
    for number, faults in enumerate(episodes(plan)):
        run_episode(cluster, faults, Random(f"{plan.seed} episode {number}"))
        if limit and number == 0:
            limit.relieve(cluster)
        observe.checkpoint(cluster)
        if 0 < plan.seconds < time.monotonic() - cluster.began:
            break
    observe.calm(cluster, time.time(), FINAL_CALM)
    cluster.end(cluster.running(), Process.close)


def run(plan: Plan, directory: Path) -> None:
    """Record a history in `directory`. Whatever stops the run becomes a part of it."""
    limit = LIMITS[plan.limit] if plan.limit else None
    cluster = Cluster(plan, directory, limit.options if limit else {})
    try:
        run_episodes(cluster, limit)
    except observe.UnsettledError:
        pass
    except TimeoutError:
        cluster.record(Broken(f"has given up:\n{traceback.format_exc()}"))
    except Exception:
        cluster.record(Broken(f"has met an exception:\n{traceback.format_exc()}"))
    for process in cluster.running():
        if process.remote:
            process.kill()
