"""Times every operation in every language, in a small state and in a large one.

Usage: calls.py [LANGUAGE...] [TEXT...] runs only these languages, and titles with such a text.

The calls are in calls/table.toml. This script inserts them into the driver of each language, and
starts that once for each state. A driver reads lines with the number of a call and a count. It
makes the call so many times, and prints the processor time in seconds.
"""

import json
import os
import re
import resource
import select
import shutil
import signal
import subprocess
import sys
import time
import tomllib
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from http.client import HTTPConnection
from pathlib import Path
from textwrap import indent
from typing import Any

import plasmid

ROOT = Path(__file__).resolve().parent.parent
BUILD = ROOT / "target/bench/calls"
PREFIX = ROOT / "target/bench/prefix"
COMMAND = ROOT / "target/release/plasmid"
FEW = [f"few/{number}" for number in range(10)]

# A call is flagged if it takes this many times as long in the large state.
MOST_GROWTH = 3
# A binding may take twice as long as its base, and these microseconds for each value.
ALLOWANCES = {"c": 0.2, "cpp": 0.2, "go": 0.5, "python": 0.5, "js": 1.0}
BASES = dict.fromkeys(ALLOWANCES, "c") | {"c": "rust"}

Entry = dict[str, Any]
# Takes the number of an entry and a count, and returns the seconds of so many calls.
Timer = Callable[[int, int], float]


@dataclass
class Size:
    name: str
    keys: int
    members: int
    totals: int
    readers: int
    long_value: int


SIZES = [Size("small", 1_000, 10, 10, 1, 100), Size("large", 60_000, 1_000, 20_000, 100, 500_000)]


@dataclass
class Language:
    tool: str
    driver: str
    # The code for one entry.
    case: str


C_CASE = """if (call == {number}) {{
  {before};
  const double start = now();
  while (count--) {{ {code}; }}
  printf("%.9f\\n", now() - start);
  {after};
}}"""
RUST_CASE = """if call == {number} {{
    {before};
    let start = now()?;
    for _ in 0..count {{ black_box({{ {code} }}); }}
    println!("{{}}", now()? - start);
}}"""
GO_CASE = """if call == {number} {{
    {before}
    start := now()
    for range count {{ {code} }}
    fmt.Println(now() - start)
    {after}
}}"""
PYTHON_CASE = """if call == {number}:
    {before}
    start = time.process_time()
    for _ in range(count):
        {code}
    print(time.process_time() - start, flush=True)
    {after}"""
JS_CASE = """async {number}(count) {{
  {before};
  const start = now();
  while (count--) {{ {code} }}
  const spent = now() - start;
  {after};
  return spent
}},"""

# These are in the order of the columns of operations.md.
LANGUAGES = {
    "rust": Language("cargo", "driver.rs", RUST_CASE),
    "c": Language(os.environ.get("CC", "cc"), "driver.c", C_CASE),
    "cpp": Language(os.environ.get("CXX", "c++"), "driver.cpp", C_CASE),
    "go": Language(os.environ.get("GO", "go"), "driver.go", GO_CASE),
    "python": Language(sys.executable, "driver.py", PYTHON_CASE),
    "js": Language("node", "driver.js", JS_CASE),
}
TOOLS = {name: it.tool for name, it in LANGUAGES.items()}
TOOLS |= {"command": str(COMMAND), "agent": str(COMMAND)}


def read_table() -> list[Entry]:
    """Return the entries. Exit unless they cover all that operations.md lists, and no more."""
    table = tomllib.loads((ROOT / "benches/calls/table.toml").read_text())
    rows, wrong, section = set(), [], ""
    for line in (ROOT / "docs/reference/operations.md").read_text().splitlines():
        if line.startswith("## "):
            section = line[3:]
        elif section and line.startswith("| ") and not line.startswith("| Operation |"):
            title, *cells = line[2:-2].split(" | ")
            rows.add((section, title))
            entries = table.get(section, {})
            entry = entries.get(title, {})
            timed = {*entry, *entries.get(entry.get("within"), {})}
            needed = {name for name, cell in zip(LANGUAGES, cells, strict=True) if "`" in cell}
            if not entry or needed - timed:
                wrong.append(f"{section}: {title}: no code for {sorted(needed - timed)}")
    found = []
    for section, entries in table.items():
        for title, entry in entries.items():
            found.append({"title": f"{section}: {title}", **entry})
            if (section, title.split(": ")[0]) not in rows:
                wrong.append(f"{section}: {title}: no such row")
            if unknown := set(entry) - {*TOOLS, "grows", "values", "turns", "within"}:
                wrong.append(f"{section}: {title}: unknown fields {unknown}")
    if wrong:
        sys.exit("\n".join(["benches/calls/table.toml does not match operations.md:", *wrong]))
    return found


def pull(target: plasmid.Host[str], source: plasmid.Host[str]) -> None:
    stream, exchange = target.create_stream(), source.exchange()
    while not stream.finished:
        exchange.receive(stream.transmit())
        stream.receive(exchange.transmit())


def create_state(size: Size, cluster: str) -> plasmid.Host[str]:
    """Return a host with the state. What has the prefix few/ is the same in both sizes."""
    host, value, day = plasmid.Host("me", cluster=cluster), "x" * 32, 86_400_000
    few = dict.fromkeys(FEW, value)
    for number in range(size.members):
        member = plasmid.Host(f"m{number}", cluster=cluster)
        member.update({"name": value} | ({"rare": value} if number < 10 else {}))
        member.update(few if number == 0 else {})
        pull(host, member)
    for keys in host, host.shared:
        keys.update(few | {f"many/{number}": value for number in range(size.keys)})
        keys.set("ttl", value, day)
    host.shared.update({f"flags/{number}": value for number in range(10)})
    host.shared.set("long", "x" * size.long_value)
    for prefix, count in ("few/", 10), ("many/", size.totals):
        for number in range(count):
            host.totals(prefix).add(str(number), 1, day)
    return host


def create_files(size: Size, folder: Path) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    (folder / "snapshot").write_bytes(create_state(size, "calls").snapshot())
    (folder / "secret").write_text(plasmid.new_secret())
    (folder / "few.json").write_text(json.dumps(dict.fromkeys(FEW, "value")))


def rust_libraries() -> list[str]:
    """Return the flags with which rustc uses what Cargo has built for the other benchmarks."""
    build = ["cargo", "build", "-q", "--release", "-p", "plasmid-benches", "--message-format=json"]
    flags = [f"-Ldependency={ROOT}/target/release/deps"]
    for message in map(json.loads, subprocess.check_output(build, cwd=ROOT).splitlines()):
        if (name := message.get("target", {}).get("name")) in ("plasmid", "nix"):
            flags.append(f"--extern={name}={message['filenames'][0]}")
    return flags


def build(name: str, entries: list[Entry]) -> list[str]:
    """Insert the calls into a driver, and compile it. Return the command that starts it."""
    language, cases = LANGUAGES[name], []
    for number, entry in enumerate(entries):
        if code := entry.get(name):
            before, code, after = ["", code, ""] if isinstance(code, str) else [*code, ""][:3]
            cases.append(language.case.format(number=number, before=before, code=code, after=after))
    text = (ROOT / "benches/calls" / language.driver).read_text()
    text = re.sub(
        r"(?m)^(\s*)\S+ The calls go here\.", lambda m: indent("\n".join(cases), m[1]), text
    )
    source, program = BUILD / language.driver, str(BUILD / name)
    source.write_text(text.replace("'../../js", f"'{ROOT}/js"))
    link = [f"-L{PREFIX}/lib", "-lplasmid", f"-Wl,-rpath,{PREFIX}/lib"]
    variables = {"PKG_CONFIG_PATH": f"{PREFIX}/lib/pkgconfig", "CGO_LDFLAGS": " ".join(link)}
    variables |= {"CGO_ENABLED": "1", "CC": TOOLS["c"], "GOTOOLCHAIN": "local", "GOWORK": "off"}
    words: list[str | Path]
    if name in ("c", "cpp"):
        words = [language.tool, "-O2", "-w", "-pthread", f"-I{PREFIX}/include", "-o", program]
        words += ["-std=c11" if name == "c" else "-std=c++17", source, *link]
    elif name == "go":
        words = [language.tool, "build", "-o", program, source]
    elif name == "rust":
        words = ["rustc", "--edition=2024", "-O", "-Aunused", "-o", program, source]
        words += rust_libraries()
    else:
        return [language.tool, str(source)]
    subprocess.run(words, cwd=ROOT / "go", env=os.environ | variables, check=True)
    return [program]


def start(stack: ExitStack, words: list[str], **options: Any) -> subprocess.Popen[str]:
    process = subprocess.Popen(words, stdout=subprocess.PIPE, text=True, process_group=0, **options)
    stack.enter_context(process)
    stack.callback(kill, process)
    return process


def kill(process: subprocess.Popen[str]) -> None:
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)


def read_line(process: subprocess.Popen[str]) -> str:
    assert process.stdout
    if not select.select([process.stdout], [], [], 60)[0]:
        kill(process)
    return process.stdout.readline()


def driver(stack: ExitStack, program: list[str], size: Size, folder: Path) -> Timer:
    """Start a driver in a network of its own. It is started again after a failure."""
    words = [f"{ROOT}/tools/make/isolated", *program, str(size.readers)]
    variables = os.environ | {"PLASMID_CLUSTER": "brief", "PLASMID_ADVERTISE": "127.0.0.1:7000"}
    process = None

    def run(number: int, count: int) -> float:
        nonlocal process
        process = process or start(stack, words, stdin=subprocess.PIPE, cwd=folder, env=variables)
        print(number, count, file=process.stdin, flush=True)
        if line := read_line(process):
            return float(line)
        process = None
        raise OSError("the driver has ended")

    return run


def agent(stack: ExitStack, size: Size, folder: Path, entries: list[Entry]) -> dict[str, Timer]:
    """Start an agent. Return the timers of the command and the agent, which both count its time."""
    command = [str(COMMAND), "--cluster", size.name]
    words = [*command, "agent", "--id", "agent", "--http", "0", "--allow-writes"]
    server = start(stack, [*words, "--json"], stderr=subprocess.DEVNULL)
    address = json.loads(read_line(server))["page"].split("/")[2]
    connection = HTTPConnection(address, timeout=60)
    # An agent that is not ready yet would wait for the copied members.
    for _ in range(600):
        connection.request("GET", "/healthz")
        with connection.getresponse() as answer:
            if answer.read() and answer.status == 200:
                break
        time.sleep(0.1)
    with plasmid.Node(size.name) as loader:
        loader.wait_ready(60)
        loader.wait_joined(60)
        pull(loader.host, create_state(size, size.name))
        loader.wait_seen(peers=1, timeout=60)

    def run_command(arguments: str, last: str | None) -> None:
        with ExitStack() as inner:
            process = start(inner, [*command, *arguments.split()], cwd=folder)
            assert process.stdout
            is_cut = any(last and last in line for line in process.stdout)
            # The doctor exits with 1 once the copied members count as failed.
            if not is_cut and process.wait() not in ([0, 1] if arguments == "doctor" else [0]):
                raise OSError(f"the command has exited with {process.returncode}")

    def request(line: str, last: str | None) -> None:
        method, path = line.split()
        connection.request(method, path, "value" if method == "PUT" else None)
        with connection.getresponse() as answer:
            if answer.status != 200:
                raise OSError(f"the agent has answered with {answer.status}")
            if any(last and last.encode() in line for line in answer):
                connection.close()

    def now() -> float:
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        # This is what clock_getcpuclockid returns on Linux.
        return children.ru_utime + children.ru_stime + time.clock_gettime(~server.pid << 3 | 2)

    def timer(name: str, send: Callable[[str, str | None], None]) -> Timer:
        def run(number: int, count: int) -> float:
            code = entries[number][name]
            steps, last = (code, None) if isinstance(code, str) else code
            # The agent closes idle connections.
            connection.close()
            before = now()
            for step in steps.split("; ") * count:
                send(step, last)
            return now() - before

        return run

    return {"command": timer("command", run_command), "agent": timer("agent", request)}


def microseconds(timer: Timer, number: int) -> float:
    """Return the time of one call: the best of three runs of 4 ms, or of two if they are slow."""
    # The first run may have to wait until the driver has started.
    count, times, long_runs = 1, [timer(number, 1)], 0
    deadline = time.monotonic() + 0.4
    while long_runs < 3 and (len(times) < 2 or time.monotonic() < deadline):
        spent = max(timer(number, count), 1e-6)
        times.append(spent / count)
        if spent >= 0.004 or count >= 1e6:
            long_runs += 1
        else:
            count = min(int(count * 0.005 / spent) + 1, count * 20)
    return min(times) * 1e6


def find_flags(entry: Entry, times: dict[str, list[float]]) -> dict[tuple[str, str], float]:
    """Return the factor for each kind of flag and language."""
    flags = {}
    for name, (small, large) in times.items():
        # Differences below 0.2 microseconds can come from the caches.
        if not entry.get("grows") and large > MOST_GROWTH * small + 0.2:
            flags["grows", name] = large / small
        if BASES.get(name) in times and name not in entry.get("turns", []):
            base = times[BASES[name]][0]
            if small > 2 * base + ALLOWANCES[name] * entry.get("values", 1):
                flags["adds", name] = small / base
    return flags


def figure(value: float) -> str:
    return f"{value:,.{0 if value >= 10 else 1 if value >= 1 else 2}f}"


def print_table(entries: list[Entry], timers: dict[str, list[Timer]]) -> None:
    print(f"\n| µs, small / large | {' | '.join(timers)} |\n{'|---' * (len(timers) + 1)}|")
    findings: dict[str, list[tuple[float, str]]] = {"grows": [], "adds": []}
    failed = []
    for number, entry in enumerate(entries):
        times: dict[str, list[float]] = {}
        names = {name for name in timers if name in entry}
        # A busy machine causes false flags, so doubtful and cheap ones get two more tries.
        for _ in range(3):
            for name in sorted(names):
                try:
                    new = [microseconds(timer, number) for timer in timers[name]]
                    times[name] = list(map(min, new, times.get(name, new)))
                except OSError as error:
                    failed.append(f"{entry['title']}, {name}: {error}")
            flags = find_flags(entry, times)
            names = {name for (_, name), by in flags.items() if by < 10 or max(times[name]) < 100}
        cells = {name: " / ".join(map(figure, pair)) for name, pair in times.items()}
        for kind, found in findings.items():
            if factors := {name: it for (of, name), it in flags.items() if of == kind}:
                text = ", ".join(f"{name} {figure(it)}" for name, it in factors.items())
                found.append((max(factors.values()), f"* {entry['title']}: {text}"))
            for name in factors:
                cells[name] += f" **{kind}**"
        if cells:
            print("|", " | ".join([entry["title"], *(cells.get(it, "") for it in timers)]), "|")
    titles = {
        "grows": "These calls grow, although their answers do not. Large divided by small:",
        "adds": "These bindings add too much. Divided by C, and C by Rust, in the small state:",
    }
    for kind, found in findings.items():
        print("", titles[kind], "", *(text for _, text in sorted(found, reverse=True)), sep="\n")
    if failed:
        sys.exit("\n".join(["These calls have failed:", *failed]))


def main() -> None:
    texts = [word for word in sys.argv[1:] if word not in TOOLS]
    entries = [it for it in read_table() if not texts or any(t in it["title"] for t in texts)]
    if not entries:
        sys.exit(f"No title has such a text. The languages are: {' '.join(TOOLS)}")
    chosen = {word for word in sys.argv[1:] if word in TOOLS} or set(TOOLS)
    chosen |= {BASES[name] for name in chosen if name in BASES}
    names = [name for name in TOOLS if name in chosen]
    for name in [name for name in names if not shutil.which(TOOLS[name])]:
        print(f"SKIPPED: the calls in {name} need {TOOLS[name]}")
        names.remove(name)
    BUILD.mkdir(parents=True, exist_ok=True)
    programs = {name: build(name, entries) for name in names if name in LANGUAGES}
    timers: dict[str, list[Timer]] = {name: [] for name in names}
    with ExitStack() as stack:
        for size in SIZES:
            folder = BUILD / size.name
            create_files(size, folder)
            made = {name: driver(stack, words, size, folder) for name, words in programs.items()}
            if {"command", "agent"} & set(names):
                made |= agent(stack, size, folder, entries)
            for name in names:
                timers[name].append(made[name])
        print_table(entries, timers)


if __name__ == "__main__":
    main()
