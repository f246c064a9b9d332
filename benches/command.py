"""Compares the time of `plasmid set` and `plasmid get` with that of `serf members`.

`make bench ONLY=command` runs this in a network namespace of its own. Both clusters run at the same
time, and the commands alternate, so background load affects them equally.
"""

import contextlib
import json
import os
import shutil
import statistics
import subprocess
import sys
import time

MEMBERS = 10
RUNS = 100
PLASMID = sys.argv[1]
ENVIRONMENT = {"PATH": os.environ["PATH"], "PLASMID_CLUSTER": "bench"}
ENVIRONMENT["PLASMID_SHARED_KEYS"] = "1000000"


def run(*command: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run(command, input=stdin, env=ENVIRONMENT, capture_output=True, text=True)


def start(stack: contextlib.ExitStack, *command: str) -> None:
    quiet = subprocess.DEVNULL
    process = subprocess.Popen(command, env=ENVIRONMENT, stdout=quiet, stderr=quiet)
    stack.enter_context(process)
    stack.callback(process.kill)


def wait_for_members(program: str, count: int) -> None:
    for _ in range(600):
        if run(program, "members").stdout.count("alive") == count:
            return
        time.sleep(0.1)
    sys.exit(f"{program} has not found {count} members")


def start_serf(stack: contextlib.ExitStack) -> None:
    for at in range(MEMBERS):
        addresses = [f"-bind=127.0.0.1:{7946 + at}", f"-rpc-addr=127.0.0.1:{7373 + at}"]
        join = ["-join=127.0.0.1:7946"] if at else []
        start(stack, "serf", "agent", f"-node=serf-{at}", *addresses, *join)
        wait_for_members("serf", at + 1)


def milliseconds(command: list[str]) -> float:
    before = time.perf_counter()
    result = run(*command)
    elapsed = time.perf_counter() - before
    if result.returncode != 0:
        sys.exit(f"{command} has failed: {result.stderr}")
    return elapsed * 1000


def measure(keys: int, commands: dict[str, list[str]]) -> None:
    document = json.dumps({f"key/{at:012}": "v" * 64 for at in range(keys)})
    run(PLASMID, "import", "-", "--all", stdin=document).check_returncode()
    times: dict[str, list[float]] = {name: [] for name in commands}
    for _ in range(RUNS):
        for name, command in commands.items():
            times[name].append(milliseconds(command))
    for name, samples in times.items():
        median, p90 = statistics.median(samples), statistics.quantiles(samples, n=10)[-1]
        print(f"| {keys:,} | `{name}` | {median:.1f} ms | {p90:.1f} ms |")


def main() -> None:
    commands = {
        "plasmid set": [PLASMID, "set", "sale", "on"],
        "plasmid set --all": [PLASMID, "set", "sale", "off", "--all"],
        "plasmid get": [PLASMID, "get", "sale"],
        "plasmid members": [PLASMID, "members"],
        "plasmid list PREFIX": [PLASMID, "list", "sa"],
    }
    with contextlib.ExitStack() as stack:
        for _ in range(MEMBERS):
            start(stack, PLASMID, "agent")
        wait_for_members(PLASMID, MEMBERS)
        if shutil.which("serf"):
            start_serf(stack)
            commands["serf members"] = ["serf", "members"]
        else:
            print("SKIPPED: serf is not installed")
        print(f"{MEMBERS} members, {RUNS} runs\n\n| keys | command | median | 90 % |")
        print("|---|---|---|---|")
        for keys in (1_000, 50_000, 500_000):
            measure(keys, commands)
    print(f"\nLoad of the machine: {os.getloadavg()[0]:.1f} on {os.cpu_count()} processors.")


if __name__ == "__main__":
    main()
