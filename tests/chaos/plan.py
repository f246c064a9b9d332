"""The plan of a run. A seed chooses it, and settings on the command line replace single choices."""

import random
from dataclasses import dataclass, replace

LIMITS = ["shared_keys", "state_bytes", "deletes", "ttl_keys", "live_ttl_keys", "ledger"]


@dataclass(frozen=True)
class Plan:
    seed: int
    machines: int = 3
    # The number of workers on each machine.
    workers: int = 2
    # "ipv4", "ipv6", or "nat", in which only the first machine takes calls.
    network: str = "ipv4"
    secret: bool = True
    # The number of machines that are seeds: 1 or 2.
    seeds: int = 2
    # The seeds are in a file, which has a wrong address at first.
    seeds_file: bool = False
    # A restarted worker has its "fixed" id, a "fresh" one, or the "default" one.
    ids: str = "fixed"
    # The number of machines whose workers share a data directory.
    data_dirs: int = 0
    # The number of machines that also run a durable node. The first of these can be relaxed.
    durable: int = 0
    relaxed: bool = False
    # The shares of the workers that do not listen, and that use no shared memory.
    hidden: float = 0
    no_ring: float = 0
    # The share of the processes that run the last release.
    old: float = 0
    # The seconds by which the clock of the last machine is ahead, for the whole run.
    skew: int = 0
    change_records: int = 65536
    # One of LIMITS. The cluster starts just below it.
    limit: str = ""
    # The episodes, as in "kill+partition,freeze". By default, the seed chooses them.
    faults: str = ""
    # If not 0, episodes follow for this long, and the first worker of each machine never ends.
    seconds: int = 0
    # The seconds after which the controller gives up a wait, on a machine that is not overloaded.
    deadline: int = 180


def choose(seed: int) -> Plan:
    rng = random.Random(seed)
    limit = rng.choice([""] * len(LIMITS) + LIMITS)
    machines = 2 if limit == "live_ttl_keys" else rng.choice([3, 3, 4])
    network = rng.choice(["ipv4", "ipv4", "ipv4", "ipv6", "nat"])
    return Plan(
        seed,
        machines=machines,
        workers=rng.choice([2, 2, 3]),
        network=network,
        secret=rng.random() < 0.8,
        seeds_file=rng.random() < 0.2,
        ids=rng.choice(["fixed", "fresh", "default"]),
        data_dirs=rng.randint(0, machines),
        durable=rng.choice([0, 1, 2, machines]),
        relaxed=rng.random() < 0.3,
        hidden=rng.choice([0, 0, 0.5]),
        no_ring=rng.choice([0, 0, 0.3]),
        old=rng.choice([0, 0.4]),
        change_records=rng.choice([65536, 256]),
        limit=limit,
        seeds=rng.choice([1, 2, 2]),
        skew=0 if limit else rng.choice([0, 0, 0, 0, -3, 3]),
    )


def parse(words: list[str]) -> Plan:
    """Read `SEED [NAME=VALUE]...`. With `plain`, the seed chooses no setting of the plan."""
    seed, *settings = words
    plan = Plan(int(seed)) if "plain" in settings else choose(int(seed))
    for name, _, text in (word.partition("=") for word in settings if word != "plain"):
        kind = Plan.__annotations__[name]
        plan = replace(plan, **{name: bool(int(text)) if kind is bool else kind(text)})
    return plan
