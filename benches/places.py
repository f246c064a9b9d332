"""Measures fleets with several machines and zones, and prints tables. See README.md.

Usage: places.py BENCH [CASE NUMBER...]. Each case runs in new namespaces, and prints its rows.
"""

import json
import os
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from namespaces import Machine, shell

BENCH = sys.argv[1]
SERVER = "10.9.0.1"
VALUE_BYTES = 1_000
SECOND = 1_000_000_000
RATES = 50, 500, 2_000
RUNS = 3


class Process:
    """A program that answers lines with JSON."""

    def __init__(self, machine: Machine, words: list[str], zone: str = "") -> None:
        variables = {
            "PLASMID_SEEDS": f"{SERVER},10.9.0.2",
            "PLASMID_SECRETS": "5a" * 16 + "c3" * 16,
        }
        variables |= {"PLASMID_ZONE": zone} if zone else {}
        self.machine, pipe = machine, subprocess.PIPE
        self.child = subprocess.Popen(
            [*machine.enter, *words], env=os.environ | variables, stdin=pipe, stdout=pipe, text=True
        )

    def send(self, line: str) -> None:
        print(line, file=self.child.stdin, flush=True)

    def answer(self) -> Any:
        assert self.child.stdout is not None
        return json.loads(self.child.stdout.readline())

    def ask(self, line: str) -> Any:
        self.send(line)
        return self.answer()


def member(machine: Machine, number: int, count: int, *options: str, zone: str = "") -> Process:
    words = [f"processes={count}", f"writers={count}", f"bytes={VALUE_BYTES}", f"server={SERVER}"]
    return Process(machine, [BENCH, "delivery-member", str(number), *words, *options], zone)


def start(machines: list[Machine], workers: int, zones: int, *options: str) -> list[Process]:
    """Starts the members one after the other. So the first of each machine is its gateway."""
    members, count = [], len(machines) * workers
    for number in range(count):
        at = number % len(machines)
        zone = f"zone-{at % zones}" if zones > 1 else ""
        members.append(member(machines[at], number, count, *options, zone=zone))
        time.sleep(0.03)
    for one in members:
        one.answer()
    return members


def write(writers: list[Process], rate: int, count: int) -> None:
    first, period = time.monotonic_ns() + SECOND // 20, SECOND // rate
    for turn, writer in enumerate(writers):
        share, pause = len(range(turn, count, len(writers))), period * len(writers)
        writer.send(f"write {first + turn * period} {pause} {share} {first + 60 * SECOND}")
    for writer in writers:
        writer.answer()


def delays(readers: list[Process], machines: list[Machine], count: int) -> list[float]:
    """Waits for `count` writes. Returns the milliseconds that they took to other machines."""
    found, missing, deadline = [], count * (len(readers) - 1), time.monotonic() + 30
    while missing > 0:
        assert time.monotonic() < deadline, "some writes have not arrived"
        time.sleep(0.1)
        for reader in readers:
            for writer, _, delay in reader.ask("take"):
                missing -= 1
                if machines[writer % len(machines)] is not reader.machine:
                    found.append(delay / 1e6)
    return sorted(found)


def count_bytes(machines: list[Machine], zones: int) -> None:
    """Makes the kernel count what crosses the bridge, and what crosses between zones."""
    rules = ["counter"]
    for zone in range(zones):
        ips = ", ".join(machine.ip for machine in machines[zone::zones])
        rules.append(f"ip saddr {{ {ips} }} ip daddr != {{ {ips} }} counter")
    chain = f"chain c {{ type filter hook forward priority 0; {'; '.join(rules)}; }}"
    shell(f"nft 'table bridge t {{ {chain}; }}'")


def counted() -> tuple[int, int]:
    rules = json.loads(subprocess.check_output(["nft", "-j", "list", "ruleset"]))["nftables"]
    counters = [one["rule"]["expr"][-1]["counter"] for one in rules if "rule" in one]
    ethernet_header = 14
    total, *zones = (one["bytes"] + ethernet_header * one["packets"] for one in counters)
    return total, sum(zones)


def connections(machine: Machine) -> int:
    others = f"not dst {machine.ip} and not dst 127.0.0.1"
    return len(subprocess.check_output([*machine.enter, "ss", "-Htn", others]).splitlines())


def row(*cells: object) -> None:
    texts = (f"{cell:.2f}" if isinstance(cell, float) else str(cell) for cell in cells)
    print(f"| {' | '.join(texts)} |", flush=True)


def delivery(size: int, workers: int, zones: int) -> None:
    machines = [Machine(number + 1) for number in range(size)]
    count_bytes(machines, zones)
    ours = start(machines, workers, zones)
    time.sleep(5)
    most = max(map(connections, machines))
    server = ["redis-server", "--protected-mode", "no", "--save", "", "--loglevel", "warning"]
    Process(machines[0], server)
    redis = start(machines, workers, zones, "system=redis")

    def run(members: list[Process], writers: int, rate: int) -> list[float]:
        before, count = counted(), rate * 2 // 5
        write(members[-writers:], rate, count)
        times = delays(members, machines, count)
        total, far = ((b - a) / count / VALUE_BYTES for a, b in zip(before, counted(), strict=True))
        percentiles = [times[len(times) * percent // 100] for percent in (50, 99)]
        return [total / (size - 1), far / max(1, zones - 1), *percentiles]

    for writers in 1, len(ours):
        for rate in RATES:
            runs = [run(ours, writers, rate) + run(redis, writers, rate)[2:] for _ in range(RUNS)]
            *copies, median, slow, its_median, its_slow = map(
                statistics.median, zip(*runs, strict=True)
            )
            ratios = median / its_median, slow / its_slow
            fleet = f"{size} x {workers}", zones, most, writers, rate
            row(*fleet, *copies, median, ratios[0], slow, ratios[1])


def gateway(size: int, workers: int, zones: int) -> None:
    """Removes one of the oldest processes again and again. Those are the gateways."""
    machines = [Machine(number + 1) for number in range(size)]
    members = start(machines, workers, zones)
    for name, sign in ("killed", signal.SIGKILL), ("frozen", signal.SIGSTOP):
        longest = []
        for index in 0, 1, 0:
            time.sleep(2)
            victim = members.pop(index).child
            subprocess.Popen(["sh", "-c", f"sleep 0.3; kill -{sign.value} {victim.pid}"])
            write(members, 200, 300)
            longest.append(delays(members, machines, 300)[-1])
            victim.kill()
        row(f"{size} x {workers}", zones, name, max(longest))


TABLES: dict[Callable[..., None], tuple[str, list[tuple[int, ...]]]] = {
    delivery: (
        "fleet, zones, connections, writers, writes/s, copies to a machine, to a zone, "
        "median ms, x Redis, 99 % ms, x Redis",
        [(2, 1, 1), (2, 16, 1), (4, 6, 1), (4, 18, 1), (8, 1, 3), (6, 4, 3), (8, 16, 3)],
    ),
    gateway: ("fleet, zones, a gateway is, longest delay ms", [(4, 6, 1), (6, 4, 3)]),
}
CASES = {case.__name__: case for case in TABLES}


def isolated(*words: object) -> None:
    namespaces = ["unshare", "-rn", "--pid", "--fork", "--kill-child", "--mount-proc"]
    subprocess.run([*namespaces, sys.executable, __file__, BENCH, *map(str, words)], check=True)


if os.getpid() == 1:
    shell("ip link set lo up; ip link add br0 up type bridge")
    CASES[sys.argv[2]](*map(int, sys.argv[3:]))
elif sys.argv[2:]:
    isolated(*sys.argv[2:])
else:
    for case, (titles, sizes) in TABLES.items():
        row(*titles.split(", "))
        row(*("---" for _ in titles.split(", ")))
        for numbers in sizes:
            print("places:", case.__name__, *numbers, file=sys.stderr)
            isolated(case.__name__, *numbers)
        print(flush=True)
