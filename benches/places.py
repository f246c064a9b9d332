"""Measures fleets with several machines and zones, and prints tables. See README.md.

The program is `bench`, and harness.py has the usage.
"""

import json
import signal
import subprocess
import threading
import time
from dataclasses import replace

from clusters import SECOND, Cluster, Load, Member, Run, Setup
from harness import Figures, main, medians, part, row
from namespaces import Machine, shell

VALUE_BYTES = 1_000
RATES = 50, 500, 2_000
RUNS = 3


def start(system: str, size: int, workers: int, zones: int) -> Cluster:
    count = size * workers
    setup = Setup(
        system, processes=count, writers=count, machines=size, zones=zones, value_bytes=VALUE_BYTES
    )
    return Cluster(setup)


def write(cluster: Cluster, writers: list[Member], rate: int, seconds: float) -> Figures:
    figures = Run(cluster, writers, Load(rate, seconds, grace=60)).finish()
    assert figures["complete"], "some writes have not arrived"
    return figures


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


def carried(machine: Machine) -> int:
    """Return the bytes that the link to a machine has carried, with all headers."""
    (link,) = json.loads(subprocess.check_output(["ip", "-j", "-s", "link", "show", machine.link]))
    return int(link["stats64"]["tx"]["bytes"])


def connections(machine: Machine) -> int:
    others = f"not dst {machine.ip} and not dst 127.0.0.1"
    return len(subprocess.check_output([*machine.enter, "ss", "-Htn", others]).splitlines())


@part(
    "fleet | zones | connections | writers | writes/s | copies to a machine | to a zone | "
    "median, ms | x Redis | 99 %, ms | x Redis",
    [(2, 1, 1), (2, 16, 1), (4, 6, 1), (4, 18, 1), (8, 1, 3), (6, 4, 3), (8, 16, 3)],
)
def delivery(size: int, workers: int, zones: int) -> None:
    nodes = start("plasmid", size, workers, zones)
    count_bytes(nodes.machines, zones)
    time.sleep(5)
    most = max(map(connections, nodes.machines))
    redis = start("redis", size, workers, zones)

    def run(cluster: Cluster, writers: int, rate: int) -> Figures:
        before, seconds = counted(), 0.4
        figures = write(cluster, cluster.members[-writers:], rate, seconds)
        written = rate * seconds * VALUE_BYTES
        total, far = ((b - a) / written for a, b in zip(before, counted(), strict=True))
        return figures | {"to a machine": total / (size - 1), "to a zone": far / max(1, zones - 1)}

    for writers in 1, size * workers:
        for rate in RATES:
            runs = [run(cluster, writers, rate) for cluster in [nodes, redis] * RUNS]
            ours, peer = medians(runs[::2]), medians(runs[1::2])
            cells = [ours["to a machine"], ours["to a zone"]]
            for name in "median", "p99":
                cells += ours[name] / 1e6, ours[name] / peer[name]
            row(f"{size} x {workers}", zones, most, writers, rate, *cells)


@part("fleet | zones | a gateway is | longest delay, ms", [(4, 6, 1), (6, 4, 3)])
def gateway(size: int, workers: int, zones: int) -> None:
    """Removes one of the oldest processes again and again. Those are the gateways."""
    nodes = start("plasmid", size, workers, zones)
    for name, sign in ("killed", signal.SIGKILL), ("frozen", signal.SIGSTOP):
        longest = []
        for index in 0, 1, 0:
            time.sleep(2)
            victim = nodes.members.pop(index).process
            threading.Timer(0.3, victim.send_signal, [sign]).start()
            longest.append(write(nodes, nodes.members, rate=200, seconds=1.5)["longest"])
            victim.kill()
        row(f"{size} x {workers}", zones, name, max(longest) / 1e6)


@part(
    "burst, MB | zones | copies | the burst has arrived after, s | the link needs, s | "
    "longest delay of a steady write, s",
    [(2, 1), (2, 2), (20, 1), (20, 2)],
)
def burst(megabytes: int, zones: int) -> None:
    """Four machines use half of a link of 4 Mbit/s to an office, and a fifth adds a burst."""
    value_bytes, link_bytes = 5_000, 500_000
    setup = Setup(processes=6, writers=5, machines=6, keys="shared", value_bytes=value_bytes)
    cluster = Cluster(replace(setup, office=zones > 1))
    *steady, job, office = cluster.members
    shell(f"tc qdisc add dev {office.machine.link} root tbf rate 4mbit burst 128kb latency 200ms")
    time.sleep(5)
    needed = megabytes * 1e6 / (link_bytes / 2)
    before = carried(office.machine)
    load = Run(cluster, steady, Load(link_bytes / 2 / value_bytes, 1.5 * needed + 3, grace=60))
    count = megabytes * 1_000_000 // value_bytes
    start = time.monotonic_ns() + 3 * SECOND
    job.send("write", start, 0, count, start + 60 * SECOND)
    job.answer()
    figures = load.finish()
    arrivals = load.inboxes[office].delays[job.number]
    assert figures["complete"], "some steady writes have not arrived"
    assert len(arrivals) == count, "a part of the burst has not arrived"
    arrived = max(written + delay for written, delay in arrivals.items()) - start
    copies = (carried(office.machine) - before) / ((count + load.count) * value_bytes)
    row(megabytes, zones, copies, arrived / SECOND, needed, figures["longest"] / SECOND)


main()
