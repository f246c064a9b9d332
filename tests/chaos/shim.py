"""A worker's handle of shim.c."""

import ctypes
from pathlib import Path


def set_variable(name: str, value: int) -> None:
    ctypes.c_long.in_dll(ctypes.CDLL(None), f"shim_{name}").value = value


class Shim:
    """The node's clock is ahead by `skew` seconds for good."""

    def __init__(self, skew: int) -> None:
        self.skew = skew
        mappings = Path("/proc/self/maps").read_text().splitlines()
        (code,) = (line for line in mappings if "plasmid/_native" in line and " r-xp " in line)
        start, end = code.split()[0].split("-")
        set_variable("code_start", int(start, 16))
        set_variable("code_end", int(end, 16))
        self.shift_clock(0)

    def shift_clock(self, seconds: int) -> None:
        set_variable("clock_seconds", self.skew + seconds)

    def delay_syncs(self, milliseconds: int) -> None:
        set_variable("sync_ms", milliseconds)
