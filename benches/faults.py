"""Counts the false failures of plasmid or Serf in one bad network, and prints them as JSON.

Usage: faults.py SITUATION SYSTEM BENCH. `make bench ONLY=node` runs this in new namespaces. Each
machine is a further network namespace, on one bridge.
"""

import json
import os
import subprocess
import sys
import threading
import time
from collections.abc import Callable

from namespaces import Machine, shell

SITUATION, SYSTEM, BENCH = sys.argv[1:]
SEED = "10.9.0.1"
FIRST_PORT = 7527
SECRET = os.urandom(32).hex()


class Member:
    """A process that prints its events in the format of Serf's log."""

    def __init__(self, number: int, machine: Machine) -> None:
        self.id, self.machine = f"m{number:03}", machine
        self.joined: set[str] = set()
        self.failed: list[str] = []
        port = FIRST_PORT + machine.members
        machine.members += 1
        command = [BENCH, "node", self.id]
        if SYSTEM == "Serf":
            command = ["serf", "agent", f"-node={self.id}", f"-bind={machine.ip}:{port}"]
            command += [f"-rpc-addr=127.0.0.1:{port + 1000}", "-retry-interval=1s"]
            command += [f"-retry-join={SEED}:{FIRST_PORT}"]
        variables = {**os.environ, "PLASMID_SEEDS": SEED, "PLASMID_SECRETS": SECRET}
        pipe = subprocess.PIPE
        self.process = subprocess.Popen(
            [*machine.enter, *command], env=variables, stdin=pipe, stdout=pipe, text=True
        )
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        for line in self.process.stdout or []:
            match line.partition("EventMember")[2].split():
                case ["Join:", member, *_]:
                    self.joined.add(member)
                case ["Failed:", member, *_]:
                    self.failed.append(member)


def start(count: int, machines: list[Machine], earlier: list[Member]) -> list[Member]:
    """Starts members on the machines in turn, and waits until all know each other."""
    numbers = range(len(earlier), len(earlier) + count)
    members = earlier + [Member(number, machines[number % len(machines)]) for number in numbers]
    deadline = time.monotonic() + 120
    while any(len(member.joined) < len(members) for member in members):
        if time.monotonic() > deadline:
            sys.exit(f"the members of {SYSTEM} have not found each other")
        time.sleep(0.2)
    time.sleep(3)
    return members


def cluster(machines: int, members: int) -> list[Member]:
    return start(members, [Machine(number + 1) for number in range(machines)], [])


def cut(side: list[Member], other: list[Member]) -> None:
    for members, blocked in (side, other), (other, side):
        for member in members:
            member.machine.block([one.machine for one in blocked])


# Each situation returns the groups of members that have been healthy, and have reached each other.


def partition() -> list[list[Member]]:
    members = cluster(12, 12)
    cut(members[:6], members[6:])
    time.sleep(30)
    for member in members:
        member.machine.run("nft flush ruleset")
    time.sleep(45)
    return [members[:6], members[6:]]


def cable() -> list[list[Member]]:
    *others, last = cluster(14, 14)
    shell(f"ip link set {last.machine.link} down; sleep 30; ip link set {last.machine.link} up")
    time.sleep(45)
    return [others]


def partial() -> list[list[Member]]:
    *others, last = cluster(8, 8)
    cut([last], others[1:])
    time.sleep(90)
    return [others]


def growth() -> list[list[Member]]:
    members = start(6, [Machine(20)], cluster(8, 62))
    time.sleep(20)
    return [members]


def firewalls() -> list[list[Member]]:
    machines = [Machine(number + 1) for number in range(8)]
    for machine in machines:
        is_known = "iif lo accept; ct state established accept; tcp flags == syn accept"
        machine.filter(f"{is_known}; meta l4proto tcp drop")
        settings = "/proc/sys/net/netfilter/nf_conntrack_tcp"
        machine.run(f"echo 0 > {settings}_loose; echo 30 > {settings}_timeout_established")
    members = start(40, machines, [])
    time.sleep(110)
    return [members]


SITUATIONS: dict[str, Callable[[], list[list[Member]]]] = {
    situation.__name__: situation for situation in (partition, cable, partial, growth, firewalls)
}

shell("ip link set lo up; ip link add br0 up type bridge")
groups = SITUATIONS[SITUATION]()
count = sum(one.failed.count(other.id) for group in groups for one in group for other in group)
print(json.dumps({"count": count}))
