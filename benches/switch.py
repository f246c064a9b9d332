"""Connects machines through a switch that delays each frame. Not every kernel has netem."""

import multiprocessing
import os
import select
import time
from collections import deque

import line
from namespaces import Machine, shell


def forward(ports: dict[bytes, int], delay: float) -> None:
    """Pass each frame to the port with its address, or to all other ports."""
    frames: deque[tuple[float, int, bytes]] = deque()
    while True:
        timeout = max(0, frames[0][0] - time.monotonic()) if frames else None
        for port in select.select(list(ports.values()), [], [], timeout)[0]:
            frames.append((time.monotonic() + delay, port, os.read(port, 2048)))
        while frames and frames[0][0] <= time.monotonic():
            _, source, frame = frames.popleft()
            known = ports.get(frame[:6])
            for target in [known] if known else set(ports.values()) - {source}:
                os.write(target, frame)


def network(size: int, name: str, delay: float) -> list[Machine]:
    """Return machines between which a frame takes `delay` seconds."""
    machines, ports = [], {}
    for number in range(1, size + 1):
        bridge = f"{name}s{number}"
        shell(f"ip link add {bridge} up type bridge")
        machine = Machine(number, bridge)
        machines.append(machine)
        ports[bytes.fromhex(machine.mac.replace(":", ""))] = line.tap(bridge)
    forks = multiprocessing.get_context("fork")
    forks.Process(target=forward, args=[ports, delay], daemon=True).start()
    return machines
