"""Runs the chaos test. README.md describes the commands."""

import os
import random
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from functools import partial
from pathlib import Path

import scenario
from checkers import violations
from cluster import each
from events import Calm, Write
from history import History
from plan import Plan, parse
from suites import CI, long_run
from testbed import LAST_RELEASE, ROOT

USAGE = "usage: run.py ci | soak SECONDS | SEED [plain] [NAME=VALUE]..."
RESULTS = ROOT / "target/chaos"
# The variable that gives a run its directory, inside the sandbox.
INSIDE = "CHAOS_DIRECTORY"

# When this process ends for any reason, the kernel ends all others, and so their namespaces.
SANDBOX = ["setpriv", "--pdeathsig", "KILL", "unshare"]
SANDBOX += ["--map-root-user"] if os.geteuid() else []
SANDBOX += ["--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
NEEDS = """
ip link add br0 type bridge; ip link add v0 type veth peer v1; ip address add fd00:9::1/64 dev v0
nft 'table inet t { chain c { type filter hook input priority 0;
    ct state new numgen random mod 2 0 meta l4proto tcp reject with tcp reset; }; }'
tc qdisc add dev v0 root tbf rate 1mbit burst 16k latency 200ms
unshare --uts hostname m1; nsenter --version; mount -t tmpfs tmpfs /tmp
"""


def what_is_missing() -> str | None:
    try:
        done = subprocess.run([*SANDBOX, "sh", "-ec", NEEDS], capture_output=True, text=True)
    except FileNotFoundError as error:
        return str(error)
    return f"status {done.returncode}: {done.stderr.strip()}" if done.returncode else None


def skip(what: str) -> bool:
    """Report a skip, and return whether it counts as passed. With STRICT=1, it does not."""
    print(f"SKIPPED: {what}", flush=True)
    return os.environ.get("STRICT", "") in ("", "0")


def run_inside(plan: Plan, directory: Path) -> bool:
    """Run a plan, and check its history. The last line of the output is a summary."""
    print(plan, flush=True)
    scenario.run(plan, directory)
    history = History.load(plan, directory)
    found = violations(history)
    for checker, texts in found.items():
        for text in texts[:5]:
            print(f"VIOLATION of {checker} {text}")
    lived = sum(life.ended - life.spawned.at for life in history.lives.values())
    calm = sum(calm.at - calm.since for calm in history.of(Calm)) / lived
    used = sum(os.times()[:4])
    print(
        f"{len(history.lives)} processes, {len(history.of(Write))} writes,",
        f"{len(history.checkpoints)} checkpoints, {calm:.0%} calm, {used:.0f} s of processor time",
    )
    return not found


def run(words: list[str], is_quiet: bool = True) -> bool:
    """Run a plan in a sandbox. Keep its directory only if it fails."""
    if parse(words).old and not LAST_RELEASE.site.exists():
        if not skip("chaos with the last release: tests/compat/prepare.py has not built it"):
            return False
        words = [*words, "old=0"]
    RESULTS.mkdir(parents=True, exist_ok=True)
    directory, began = Path(tempfile.mkdtemp(prefix=f"{words[0]}-", dir=RESULTS)), time.monotonic()
    # With one arena, the resident memory of a process follows what it uses.
    env = os.environ | {INSIDE: str(directory), "MALLOC_ARENA_MAX": "1"}
    # Otherwise each worker would compile its modules again.
    env.pop("PYTHONDONTWRITEBYTECODE", None)
    with (directory / "log").open("w") as log:
        output = log if is_quiet else None
        command = [*SANDBOX, sys.executable, __file__, *words]
        status = subprocess.call(command, env=env, stdout=output, stderr=output)
    lines = (directory / "log").read_text().splitlines()
    if status:
        repeat = shlex.join([sys.executable, __file__, *words])
        lines += [f"FAILED. The histories are in {directory}. To repeat the run:", repeat]
    else:
        shutil.rmtree(directory)
        summary = "".join(lines[-1:])
        lines = [f"seed {words[0]} passed in {time.monotonic() - began:.0f} s. {summary}"]
    print("\n".join(lines), flush=True)
    return status == 0


def run_all(runs: list[list[str]]) -> bool:
    results = [run(words) for words in runs]
    return all(results)


def soak(seconds: int) -> bool:
    """Run fresh seeds one after the other, beside one run that lasts for the whole time."""
    end, first = time.monotonic() + seconds, random.randrange(10**9)

    def fresh_seeds() -> bool:
        results = []
        while time.monotonic() < end:
            results.append(run([str(first + 1 + len(results))]))
        return all(results)

    lanes = [partial(run, long_run(first, seconds).split()), fresh_seeds]
    return all(each(lambda lane: lane(), lanes))


def main(words: list[str]) -> bool:
    if INSIDE in os.environ:
        return run_inside(parse(words), Path(os.environ[INSIDE]))
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    if missing := what_is_missing():
        return skip(f"the chaos test needs namespaces, iproute2 and nftables: {missing}")
    if not Path("/proc/self/schedstat").exists():
        return skip("the chaos test finds no calm time, because the kernel has no schedstat")
    match words:
        case ["ci"]:
            return all(each(run_all, [[line.split() for line in lane] for lane in CI]))
        case ["soak", seconds]:
            return soak(int(seconds))
        case [seed, *_] if seed.isdigit():
            return run(words, is_quiet=False)
    sys.exit(USAGE)


if __name__ == "__main__":
    sys.exit(not main(sys.argv[1:]))
