"""Joins the bridges br0 and br1 by a line with a delay. Not every kernel has netem."""

import fcntl
import multiprocessing
import os
import queue
import struct
import threading
import time

from namespaces import shell

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x2, 0x1000


def tap(bridge: str) -> int:
    """Return a descriptor that reads and writes the frames of a new port of the bridge."""
    name = f"{bridge}tap"
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TAP | IFF_NO_PI))
    shell(f"ip link set {name} up txqueuelen 20000 master {bridge}")
    return device


def carry(source: int, target: int, delay: float) -> None:
    frames: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()

    def take() -> None:
        while frame := os.read(source, 2048):
            frames.put((time.monotonic() + delay, frame))

    threading.Thread(target=take).start()
    while True:
        due, frame = frames.get()
        if (left := due - time.monotonic()) > 0:
            time.sleep(left)
        os.write(target, frame)


def start(delay: float) -> None:
    """Start a process for each direction."""
    near, far, forks = tap("br0"), tap("br1"), multiprocessing.get_context("fork")
    forks.Process(target=carry, args=[near, far, delay], daemon=True).start()
    forks.Process(target=carry, args=[far, near, delay], daemon=True).start()
