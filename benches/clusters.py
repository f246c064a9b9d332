"""The clusters of `delivery` and `places`, and their runs.

The members take all times themselves, in nanoseconds on the monotonic clock.
src/delivery/member.rs describes their requests.
"""

import itertools
import json
import math
import os
import subprocess
import time
from collections import defaultdict
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import switch
from harness import PROGRAM, Figures, network, processor_ns, start_redis
from namespaces import Machine, shell

ROOT = Path(__file__).resolve().parents[1]
COMMANDS = {
    "rust": [PROGRAM, "delivery-member"],
    "python": [f"{ROOT}/.venv/bin/python", f"{ROOT}/benches/peers/python/delivery.py"],
    "javascript": ["node", f"{ROOT}/benches/peers/node/delivery.js"],
}
SYSTEMS = "plasmid", "streams", "redis", "tcp"
SECRET = os.urandom(32).hex()
BRIDGE_IP = "10.9.0.254"
SECOND = 1_000_000_000
# The seconds for a request to reach the members, and for the last values to arrive undisturbed.
PAUSE = 0.03

bridges = (f"br{number}" for number in itertools.count())


@dataclass(frozen=True)
class Setup:
    """The options of a cluster."""

    system: str = "plasmid"
    language: str = "rust"
    processes: int = 10
    writers: int = 1
    machines: int = 1
    zones: int = 1
    office: bool = False
    keys: str = "own"
    size: int = 65_536
    value_bytes: int = 100
    secret: bool = False
    delay_ms: int = 0

    def __post_init__(self) -> None:
        assert self.system in SYSTEMS, f"use one of {SYSTEMS}"
        assert self.machines > 1 or not self.delay_ms, "a delay needs several machines"
        assert self.language in COMMANDS, "use rust, python or javascript"
        assert self.keys in ("own", "shared"), "use own or shared keys"
        # A value has room for three digits of the writer's number.
        assert 2 <= self.processes <= 1000, "a cluster needs 2 to 1,000 processes"
        assert 1 <= self.writers <= min(self.processes, self.size), "wrong number of writers"
        assert 1 <= self.machines <= min(self.processes, 250), "wrong number of machines"
        is_plain = self.machines == 1 and not self.secret and self.size <= Setup.size
        if not is_plain or self.system in ("streams", "tcp"):
            assert self.language == "rust", "this system, machines, secret and size need Rust"

    def __str__(self) -> str:
        if self.system != "plasmid":
            return self.system
        return f"plasmid, {self.keys} keys" + (", secret" if self.secret else "")


class Member:
    """A process that answers lines with JSON."""

    def __init__(self, number: int, machine: Machine, setup: Setup, server: str) -> None:
        self.number, self.machine = number, machine
        variables = os.environ | {"NODE_PATH": f"{ROOT}/target/bench/node/node_modules"}
        if setup.secret or setup.machines > 1:
            variables["PLASMID_SECRETS"] = SECRET
        if setup.machines > 1:
            variables["PLASMID_SEEDS"] = "10.9.0.1,10.9.0.2"
        if setup.zones > 1:
            variables["PLASMID_ZONE"] = f"zone-{(machine.number - 1) % setup.zones}"
        if setup.office and machine.number == setup.machines:
            variables["PLASMID_ZONE"] = "office"
        command = [*machine.enter, *COMMANDS[setup.language], str(number), f"server={server}"]
        command += [f"{name}={value}" for name, value in asdict(setup).items()]
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(command, env=variables, stdin=pipe, stdout=pipe, text=True)

    def send(self, *words: object) -> None:
        print(*words, file=self.process.stdin, flush=True)

    def answer(self) -> Any:
        assert self.process.stdout is not None
        line = self.process.stdout.readline()
        assert line, f"{self.process.args!r} has ended without an answer"
        return json.loads(line)


class Cluster:
    """Members on a bridge of their own. Redis runs on the first machine, or on the bridge.

    With a delay, a switch takes the place of the bridge, and Redis has a machine of its own.
    """

    def __init__(self, setup: Setup, is_redis_on_bridge: bool = False) -> None:
        bridge = next(bridges)
        self.setup = setup
        if setup.delay_ms:
            *self.machines, own = switch.network(setup.machines + 1, bridge, setup.delay_ms / 1000)
        else:
            self.machines = network(setup.machines, bridge)
        server = self.machines[0].ip if setup.machines > 1 else "127.0.0.1"
        if setup.system == "redis" and setup.delay_ms:
            server = own.ip
            start_redis(*own.enter)
        elif setup.system == "redis" and is_redis_on_bridge:
            server = BRIDGE_IP
            shell(f"ip address add {server}/24 dev {bridge}")
            start_redis()
        elif setup.system == "redis":
            start_redis(*self.machines[0].enter)
        # The members start one after the other. So the first of each machine is its gateway.
        self.members: list[Member] = []
        for number in range(setup.processes):
            machine = self.machines[number % setup.machines]
            self.members.append(Member(number, machine, setup, server))
            time.sleep(0.03)
        for member in self.members:
            member.answer()

    def processor_ns(self) -> int:
        return sum(processor_ns(member.process.pid) for member in self.members)


class Inbox:
    """The delays of the values that one member has read, by writer and time of the write.

    A value that is read again counts as read, but has no second delay. So does an earlier one.

    >>> inbox = Inbox(start=100)
    >>> inbox.add([[0, 100, 7], [0, 110, 5], [0, 100, 900], [0, 99, 800]])
    >>> inbox.read, inbox.delays[0]
    (4, {100: 7, 110: 5})
    """

    def __init__(self, start: int) -> None:
        self.start, self.read = start, 0
        self.delays: dict[int, dict[int, int]] = defaultdict(dict)

    def add(self, samples: list[list[int]]) -> None:
        self.read += len(samples)
        for writer, written, delay in samples:
            if written >= self.start:
                self.delays[writer].setdefault(written, delay)


@dataclass(frozen=True)
class Load:
    # The writes a second of all writers together.
    rate: float
    seconds: float
    # The seconds after the schedule, in which late writers and readers may finish.
    grace: int = 3


@dataclass
class Written:
    """A writer's count of writes, the time of its last, and its longest lag behind the schedule."""

    count: int
    last: int
    late: int


class Run:
    """Lets the writers take turns on a schedule, which begins at `start` or at once."""

    def __init__(self, cluster: Cluster, writers: list[Member], load: Load, start: int = 0) -> None:
        self.cluster, self.writers, self.used = cluster, writers, cluster.processor_ns()
        start = start or time.monotonic_ns() + int(PAUSE * SECOND)
        self.count, period = math.ceil(load.rate * load.seconds), int(SECOND / load.rate)
        self.end = start + self.count * period
        self.deadline = self.end + load.grace * SECOND
        self.inboxes = {member: Inbox(start) for member in cluster.members}
        for turn, writer in enumerate(writers):
            share = len(range(turn, self.count, len(writers)))
            writer.send("write", start + turn * period, period * len(writers), share, self.deadline)

    def finish(self) -> Figures:
        written = {writer: Written(*writer.answer()) for writer in self.writers}
        # Other clusters may still write in the last period.
        time.sleep(max(0, self.end - time.monotonic_ns()) / SECOND + PAUSE)
        has_arrived = self.collect(written)
        used = self.cluster.processor_ns() - self.used
        delays: list[int] = []
        for reader, writer in itertools.product(self.inboxes, written):
            if len(self.cluster.machines) == 1 or reader.machine is not writer.machine:
                delays += self.inboxes[reader].delays[writer.number].values()
        delays.sort()
        writes, readers = sum(one.count for one in written.values()), len(self.inboxes) - 1
        return {
            "median": percentile(delays, 50),
            "p99": percentile(delays, 99),
            "longest": percentile(delays, 100),
            "processor": used / self.count / readers,
            "read": sum(inbox.read for inbox in self.inboxes.values()) / max(1, writes) / readers,
            "late": max(one.late for one in written.values()),
            "complete": has_arrived and writes == self.count,
        }

    def collect(self, written: dict[Member, Written]) -> bool:
        """Take samples until all members have caught up. Return false at the deadline."""
        while True:
            time.sleep(PAUSE)
            for member, inbox in self.inboxes.items():
                member.send("take")
                inbox.add(member.answer())
            if all(self.has_arrived(writer, one) for writer, one in written.items() if one.count):
                return True
            if time.monotonic_ns() > self.deadline:
                return False

    def has_arrived(self, writer: Member, written: Written) -> bool:
        # A value need not arrive if its key was written again.
        needed = min(written.count, self.cluster.setup.size // self.cluster.setup.writers)
        others = (inbox for reader, inbox in self.inboxes.items() if reader is not writer)
        found = (inbox.delays[writer.number] for inbox in others)
        return all(written.last in times and len(times) >= needed for times in found)


def percentile(ordered: list[int], percent: int) -> float:
    """Return the smallest value that at least `percent` of the values do not exceed.

    >>> [percentile(list(range(1, 201)), percent) for percent in (50, 99, 100)]
    [100, 198, 200]
    >>> percentile([], 50)
    inf
    """
    return ordered[math.ceil(len(ordered) * percent / 100) - 1] if ordered else math.inf
