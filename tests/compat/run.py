"""Builds the releases, runs the parts named as arguments (by default all), and sums them up.

Each part is a file `test_PART.py`, which pytest runs in a network namespace of its own.
"""

import os
import resource
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor, as_completed
from functools import partial
from xml.etree import ElementTree

import mixed
import releases
from commands import CACHE, HERE, ROOT, CommandError, run

# The longest parts come first, so that the processors finish together.
PARTS = ["python", "c", "stored", "rust", "js", "cluster", "demo"]
PARTS_AT_ONCE = 2


def timed(name: str, work: Callable[[], object]) -> None:
    """Do some work, and print its duration and the processor time of the commands that it ran."""

    def cpu() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    began, cpu_before = time.monotonic(), cpu()
    work()
    seconds = time.monotonic() - began
    print(f"test-compat: {name}: {seconds:.0f} s, {cpu() - cpu_before:.0f} s of CPU", flush=True)


def find_namespace() -> list[str]:
    """Return the words that put a command into a new network namespace, if that is possible."""
    for flags in ["-n", "-rn"]:
        words = ["unshare", flags, "sh", "-c", 'ip link set lo up && exec "$@"', "sh"]
        try:
            run(*words, "true")
        except (CommandError, FileNotFoundError):
            continue
        return words
    print("test-compat: there are no network namespaces, so only cluster names separate the nodes")
    return []


def run_part(part: str, namespace: list[str]) -> Counter[str]:
    """Run one part, print its output, and count the results."""
    report = CACHE / f"{part}.xml"
    report.unlink(missing_ok=True)
    pytest = [ROOT / ".venv/bin/python", "-m", "pytest", f"--junitxml={report}", f"test_{part}.py"]
    counts: Counter[str] = Counter()

    def work() -> None:
        done = subprocess.run(
            [*namespace, *pytest],
            cwd=HERE,
            env={**os.environ, "CARGO_NET_OFFLINE": "true"},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        print(done.stdout, end="")
        for case in ElementTree.parse(report).iter("testcase") if report.exists() else []:
            if case.find("failure") is not None or case.find("error") is not None:
                counts["failed"] += 1
            elif (skipped := case.find("skipped")) is not None:
                print(f"SKIPPED: {case.get('name')}: {skipped.get('message')}")
                counts["skipped"] += 1
            else:
                counts["passed"] += 1
        # If pytest itself has failed, its report can lack the failure.
        if done.returncode != 0 and not counts["failed"]:
            counts["failed"] += 1

    timed(f"part {part}", work)
    return counts


def main(parts: list[str]) -> int:
    if unknown := [part for part in parts if part not in PARTS]:
        sys.exit(f"test-compat: there is no part {unknown[0]}: choose from {', '.join(PARTS)}")
    if not releases.has_history():
        print("SKIPPED: make test-compat, because it needs a clone with the whole git history")
        print(f"0 passed, 0 failed, {len(parts)} skipped")
        return 0

    # In the background, SIGINT is ignored. Tests that send it would inherit that, and never end.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    make = os.environ.get("MAKE", "make")
    timed("today's packages", partial(run, make, "compat-packages"))
    for release in releases.RELEASES:
        timed(f"release {release}", partial(releases.build, release))
    for release in releases.FULL_RELEASES:
        mixed.create(release)

    namespace = find_namespace()
    counts: Counter[str] = Counter()
    # Processes instead of threads, so that `timed` counts the commands of only one part.
    with ProcessPoolExecutor(PARTS_AT_ONCE) as pool:
        for done in as_completed([pool.submit(run_part, part, namespace) for part in parts]):
            counts += done.result()
    skipped = f", {counts['skipped']} skipped" if counts["skipped"] else ""
    print(f"{counts['passed']} passed, {counts['failed']} failed{skipped}")
    return 1 if counts["failed"] else 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:] or PARTS))
    except CommandError as error:
        sys.exit(f"{error}\n0 passed, 1 failed")
