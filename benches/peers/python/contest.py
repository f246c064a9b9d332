"""Helpers for the Python benchmarks: test data, timing and the request loop."""

import base64
import json
import random
import sys
import time
from collections.abc import Callable, Iterator

Figures = dict[str, float]

SETS = 100_000
OVERWRITTEN_KEYS = 10_000


def participant_id(number: int) -> str:
    return f"member-{number:09}"


def key(number: int) -> str:
    return f"key-{number:012}"


def values(participant: int) -> Iterator[str]:
    """Yield deterministic values: 48 pseudo-random bytes as 64 base64 characters."""
    rng = random.Random(participant)
    while True:
        yield base64.b64encode(rng.randbytes(48)).decode()


def sets() -> list[tuple[str, str]]:
    """Return writes that set each key ten times."""
    keys, random_values = [key(number) for number in range(OVERWRITTEN_KEYS)], values(0)
    return [(keys[at % OVERWRITTEN_KEYS], next(random_values)) for at in range(SETS)]


def clocked(work: Callable[[], object]) -> float:
    """The time of a call in nanoseconds."""
    start = time.perf_counter_ns()
    work()
    return time.perf_counter_ns() - start


def serve(measures: dict[str, Callable[..., Figures]]) -> None:
    """Answer each request, such as `set on`, with a line of JSON, until the input ends."""
    for line in sys.stdin:
        name, *words = line.split()
        print(json.dumps(measures[name](*words)), flush=True)
