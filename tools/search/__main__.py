"""The command behind `make search`."""

import argparse
import os
import random
import signal
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tools.search import programs, sources
from tools.search.programs import Search
from tools.search.run import Failure, Runner
from tools.search.schedule import Schedule

# Some tests put a seed into the upper half of 64 bits.
MAX_SEED = 2**31


def search_for(seconds: float, schedule: Schedule, runner: Runner, jobs: int) -> list[Failure]:
    """Start runs for `seconds`. The last ones then finish, so that a hang is not missed."""
    end = time.monotonic() + seconds
    lock = threading.Lock()
    failures = []

    def work() -> None:
        while time.monotonic() < end and not runner.stop.is_set():
            with lock:
                search = schedule.start()
            start = time.monotonic()
            failure = runner.run(search, random.randrange(1, MAX_SEED))
            with lock:
                if failure:
                    failures.append(failure)
                    print(f"FAILED {failure.log}", flush=True)
                if failure or not runner.stop.is_set():
                    schedule.finish(search, time.monotonic() - start)

    with ThreadPoolExecutor(jobs) as pool:
        workers = [pool.submit(work) for _ in range(jobs)]
    for worker in workers:
        worker.result()
    return failures


def report(schedule: Schedule, failures: list[Failure], logs: Path) -> None:
    """Print the counts and the failures, and write the share of each search to a file."""
    shares = logs / "shares.txt"
    with shares.open("w") as file:
        for search in sorted(schedule.searches, key=lambda search: search.name):
            runs = schedule.runs[search]
            print(f"{schedule.seconds[search]:7.1f} s {runs:6} runs  {search.name}", file=file)
    print(
        f"make search: {len(failures)} of {schedule.runs.total()} runs failed. "
        f"{len(schedule.runs)} of {len(schedule.searches)} searches have run: see {shares}."
    )
    for failure in sorted(failures, key=lambda failure: failure.log):
        print(failure.command)


def find(cargo: str, copies: Path) -> list[Search]:
    """Return all searches, in a random order."""
    seeded = sources.seeded_tests(sources.read(Path.cwd()))
    searches = []
    for program in programs.build(cargo, copies):
        searches += programs.searches_in(program, seeded)
    random.shuffle(searches)
    return searches


def select(searches: list[Search], only: list[str], *, with_deep: bool) -> list[Search]:
    """Return the searches whose names contain a word of `only`, or all if it is empty."""
    searches = [search for search in searches if with_deep or not search.is_deep]
    for word in only:
        if not any(word in search.name for search in searches):
            hint = "" if with_deep else ". DEEP=1 adds the largest searches"
            sys.exit(f"make search: no search has {word!r} in its name{hint}")
    if only:
        searches = [search for search in searches if any(word in search.name for word in only)]
    return searches


def main() -> int:
    """Return the exit status."""
    parser = argparse.ArgumentParser(prog="make search")
    parser.add_argument("--cargo", required=True)
    parser.add_argument("--seconds", type=float, required=True)
    parser.add_argument("--hang-seconds", type=float, required=True)
    parser.add_argument("--deep", action="store_true")
    parser.add_argument("only", nargs="*")
    arguments = parser.parse_args()

    Path("target/search").mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="programs-", dir=Path("target").resolve()) as copies:
        searches = find(arguments.cargo, Path(copies))
        schedule = Schedule(select(searches, arguments.only, with_deep=arguments.deep))
        logs = Path("target/search") / time.strftime("%Y-%m-%d-%H%M%S")
        logs.mkdir(exist_ok=True)
        runner = Runner(logs, arguments.hang_seconds, threading.Event())
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: runner.stop.set())
        count = len(schedule.searches)
        print(f"make search: {count} searches share {arguments.seconds:g} s.", flush=True)
        failures = search_for(arguments.seconds, schedule, runner, os.cpu_count() or 1)
    report(schedule, failures, logs)
    return 1 if failures or runner.stop.is_set() else 0


if __name__ == "__main__":
    sys.exit(main())
