"""Measures joins, failures and idle clusters of plasmid and Serf. See README.md.

The program is `bench`, and harness.py has the usage. Each member prints a line for each event, such
as `EventMemberJoin: m007`. That is the format of Serf's log.
"""

import itertools
import os
import re
import selectors
import shutil
import statistics
import subprocess
import sys
import time
from collections import defaultdict
from pathlib import Path

from harness import PROGRAM, Figures, main, medians, network, part, processor_ns, row
from namespaces import Machine, shell

SYSTEMS = ["plasmid", "serf"] if shutil.which("serf") else ["plasmid"]
EVENT = re.compile(r"EventMember(\w+): (\w+)")
# Each agent of Serf adds its number to these ports.
GOSSIP_PORT, RPC_PORT = 10_000, 20_000
SECRET = os.urandom(32).hex()
RUNS, WRITES, IDLE_SECONDS, TIMEOUT_SECONDS = 5, 5, 5, 120


class Member:
    """A process on a machine, or without one on the loopback interface of this script."""

    def __init__(self, system: str, number: int, machine: Machine | None) -> None:
        self.system, self.id = system, f"m{number:03}"
        self.rpc = f"-rpc-addr=127.0.0.1:{RPC_PORT + number}"
        # The times at which it has reported each kind of event about each id.
        self.reports: dict[tuple[str, str], list[float]] = defaultdict(list)
        self.unfinished_line = ""
        ip, seed = (machine.ip, "10.9.0.1") if machine else ("127.0.0.1", "127.0.0.1")
        command, variables = [PROGRAM, "node", self.id], dict(os.environ)
        if system == "serf":
            command = ["serf", "agent", f"-node={self.id}", f"-bind={ip}:{GOSSIP_PORT + number}"]
            command += [self.rpc, "-retry-interval=1s", f"-retry-join={seed}:{GOSSIP_PORT}"]
        if machine:
            command = machine.enter + command
            variables |= {"PLASMID_SEEDS": seed, "PLASMID_SECRETS": SECRET}
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(command, env=variables, stdin=pipe, stdout=pipe, text=True)
        assert self.process.stdout is not None
        self.output = self.process.stdout.fileno()

    def read(self, now: float) -> None:
        text = os.read(self.output, 65_536).decode(errors="replace")
        assert text, f"{self.id} has ended"
        lines, _, self.unfinished_line = (self.unfinished_line + text).rpartition("\n")
        for event in EVENT.findall(lines):
            self.reports[event].append(now)

    def write(self, value: int) -> None:
        if self.system == "serf":
            command = ["serf", "tags", self.rpc, "-set", f"now={value}"]
            subprocess.Popen(command, stdout=subprocess.DEVNULL)
        else:
            print(value, file=self.process.stdin, flush=True)


class Cluster:
    def __init__(self, system: str) -> None:
        assert system in SYSTEMS, f"the installed systems are {SYSTEMS}"
        self.system, self.numbers = system, itertools.count()
        self.members: list[Member] = []
        self.outputs = selectors.DefaultSelector()

    def add(self, machine: Machine | None = None) -> Member:
        member = Member(self.system, next(self.numbers), machine)
        self.members.append(member)
        self.outputs.register(member.output, selectors.EVENT_READ, member)
        return member

    def kill(self, member: Member) -> None:
        member.process.kill()
        self.members.remove(member)
        self.outputs.unregister(member.output)

    def read(self, deadline: float) -> None:
        ready = self.outputs.select(deadline - time.monotonic())
        now = time.monotonic()
        for output, _ in ready:
            output.data.read(now)

    def watch(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            self.read(deadline)

    def wait(self, kind: str, about: Member, since: float = 0) -> dict[Member, float]:
        """Waits until all members have reported an event, and returns the times of the reports."""
        deadline = time.monotonic() + TIMEOUT_SECONDS
        for member in self.members:
            while max(member.reports[kind, about.id], default=0) <= since:
                assert time.monotonic() < deadline, f"{member.id} reports no {kind} of {about.id}"
                self.read(deadline)
        return {member: member.reports[kind, about.id][-1] for member in self.members}

    def settle(self) -> None:
        for member in self.members:
            self.wait("Join", member)

    def grow(self, count: int, machines: list[Machine]) -> list[Member]:
        """Starts members on the machines in turn, and waits until all know each other."""
        for number in range(count):
            self.add(machines[number % len(machines)])
        self.settle()
        self.watch(3)
        return self.members


def usage(cluster: Cluster) -> Figures:
    """Returns the processor seconds of all members, and the bytes of each with their headers."""
    used = sum(processor_ns(member.process.pid) for member in cluster.members)
    # An interface has eight counters for receiving, and then the bytes that it has sent.
    sent = int(Path("/proc/net/dev").read_text().partition("lo:")[2].split()[8])
    return {"processor": used / 1e9, "bytes": sent / len(cluster.members)}


def idle(cluster: Cluster) -> Figures:
    began, before = time.monotonic(), usage(cluster)
    cluster.watch(IDLE_SECONDS)
    seconds, after = time.monotonic() - began, usage(cluster)
    return {name: (after[name] - before[name]) / seconds for name in after}


def changes(cluster: Cluster) -> Figures:
    """Returns the seconds until all others know of a new member, its writes, and a killed one."""
    began, new = time.monotonic(), cluster.add()
    reports = cluster.wait("Join", new)
    del reports[new]
    join = max(reports.values()) - began

    writes = []
    for value in range(WRITES):
        cluster.watch(0.1)
        began = time.monotonic()
        new.write(value)
        reports = cluster.wait("Update", new, since=began)
        # Serf does not log when a write starts. The earliest report is normally the writer's own.
        if cluster.system == "serf":
            began = min(reports.values())
        del reports[new]
        writes.append(max(reports.values()) - began)

    # The first member stays, because new agents of Serf join through it.
    began, old = time.monotonic(), cluster.members[1]
    cluster.kill(old)
    kill = max(cluster.wait("Failed", old).values()) - began
    return {"join": join, "write": statistics.median(writes), "kill": kill}


@part(
    "processes | system | idle, % of a core | idle bytes/s of each | join, ms | write | kill",
    [*itertools.product([50], SYSTEMS), (200, "plasmid")],
)
def events(count: int, system: str) -> None:
    cluster = Cluster(system)
    for number in range(count):
        cluster.add()
        if system == "serf":
            # An agent can miss the joins in a burst, and then learns of them a minute later.
            cluster.watch(0.5 if number == 0 else 0.2)
    cluster.settle()
    # The first run of each kind is a warm-up.
    used = medians([idle(cluster) for _ in range(1 + RUNS)][1:])
    times = medians([changes(cluster) for _ in range(1 + RUNS)][1:])
    milliseconds = (seconds * 1000 for seconds in times.values())
    row(count, system, used["processor"] * 100, used["bytes"], *milliseconds)


def cut(side: list[Machine], other: list[Machine]) -> None:
    for machines, blocked in (side, other), (other, side):
        for machine in machines:
            machine.block(blocked)


# Each situation returns the groups of members that have been healthy, and have reached each other.


def partition(cluster: Cluster) -> list[list[Member]]:
    """A partition of 6 and 6 heals."""
    machines = network(12)
    members = cluster.grow(12, machines)
    cut(machines[:6], machines[6:])
    cluster.watch(30)
    for machine in machines:
        machine.run("nft flush ruleset")
    cluster.watch(45)
    return [members[:6], members[6:]]


def cable(cluster: Cluster) -> list[list[Member]]:
    """A cable is pulled for 30 s, and put back."""
    machines = network(14)
    members = cluster.grow(14, machines)
    shell(f"ip link set {machines[-1].link} down")
    cluster.watch(30)
    shell(f"ip link set {machines[-1].link} up")
    cluster.watch(45)
    return [members[:-1]]


def partial(cluster: Cluster) -> list[list[Member]]:
    """One of 8 machines reaches only one other."""
    machines = network(8)
    members = cluster.grow(8, machines)
    cut(machines[-1:], machines[1:-1])
    cluster.watch(90)
    return [members[:-1]]


def growth(cluster: Cluster) -> list[list[Member]]:
    """The cluster grows from 62 to 68."""
    cluster.grow(62, network(8))
    members = cluster.grow(6, [Machine(20)])
    cluster.watch(20)
    return [members]


def firewalls(cluster: Cluster) -> list[list[Member]]:
    """Firewalls drop connections that are idle for 30 s."""
    machines = network(8)
    for machine in machines:
        is_known = "iif lo accept; ct state established accept; tcp flags == syn accept"
        machine.filter(f"{is_known}; meta l4proto tcp drop")
        settings = "/proc/sys/net/netfilter/nf_conntrack_tcp"
        machine.run(f"echo 0 > {settings}_loose; echo 30 > {settings}_timeout_established")
    members = cluster.grow(40, machines)
    cluster.watch(110)
    return [members]


SITUATIONS = {one.__name__: one for one in (partition, cable, partial, growth, firewalls)}


@part("situation | system | false failures", itertools.product(SITUATIONS, SYSTEMS))
def faults(name: str, system: str) -> None:
    situation, count = SITUATIONS[name], 0
    for group in situation(Cluster(system)):
        count += sum(len(one.reports["Failed", other.id]) for one in group for other in group)
    row(situation.__doc__, system, count)


if "serf" not in SYSTEMS:
    print("SKIPPED: Serf is missing (see benches/README.md)", file=sys.stderr)
main()
