"""Forks that Python does not see, the ends of workers, and daemon threads at exit."""

import signal
import subprocess
from pathlib import Path

import pytest
from common import run_python, wait_until

import plasmid


def run(code: str, cluster: str, directory: Path) -> "subprocess.CompletedProcess[str]":
    """Run `code` from a file, as `multiprocessing` needs it."""
    (directory / "main.py").write_text(f"CLUSTER = {cluster!r}\n{code}")
    return run_python("main.py", cwd=directory)


def test_a_fork_by_native_code_is_noticed(cluster: str, tmp_path: Path) -> None:
    code = """
import ctypes, os, plasmid
node = plasmid.Node(CLUSTER, "parent")
if ctypes.PyDLL(None).fork() == 0:
    try:
        node.shared.get("sale")
    except plasmid.ConflictError as error:
        print(error, flush=True)
    os._exit(0)
os.wait()
"""
    result = run(code, cluster, tmp_path)
    assert result.stdout.startswith("the host belongs to the parent process"), result.stderr


def test_the_constructor_lets_the_logging_thread_settle(cluster: str, tmp_path: Path) -> None:
    # A fork by native code can follow at once. The profiler slows the logging thread down.
    code = """
import threading, time, plasmid
steps = []
def step(frame, kind, function):
    time.sleep(0.01)
    steps.append(getattr(function, "__qualname__", None))
threading.setprofile(step)
node = plasmid.Node(CLUSTER)
print("Reader.wait" in steps)
"""
    assert run(code, cluster, tmp_path).stdout == "True\n"


WORKER = """
import concurrent.futures, functools, multiprocessing, os, signal, sys

@functools.cache
def node():
    import plasmid
    node = plasmid.Node(CLUSTER)
    node.wait_joined()
    return node

def work(number):
    node().shared[f"task/{number}"] = os.getpid()

def executor(method):
    context = multiprocessing.get_context(method)
    with concurrent.futures.ProcessPoolExecutor(2, context) as pool:
        list(pool.map(work, range(6)))

def pool(method, tasks=None):
    with multiprocessing.get_context(method).Pool(2, maxtasksperchild=tasks) as pool:
        pool.map(work, range(6), 1)

def plain_fork():
    for number in range(6):
        if os.fork() == 0:
            work(number)
            os._exit(155)
        assert os.waitstatus_to_exitcode(os.wait()[1]) == 155

def spawned_job_of_rq():
    sys.modules["rq"], os.environ["RQ_JOB_ID"] = sys, "7"
    for number in range(6):
        work(number)
    os._exit(0)

if __name__ == "__main__":
    """


@pytest.mark.parametrize(
    "call",
    [
        "executor('fork')",
        "executor('forkserver')",
        "pool('fork')",
        "pool('fork', tasks=2)",
        "pool('spawn')",
        "spawned_job_of_rq()",
        "plain_fork()",
        "import plasmid; plain_fork()",
    ],
)
def test_workers_deliver_their_writes_and_leave(call: str, cluster: str, tmp_path: Path) -> None:
    with plasmid.Node(cluster, "test") as node:
        run(WORKER + call, cluster, tmp_path)
        wait_until(lambda: sorted(node.shared) == [f"task/{number}" for number in range(6)])
        wait_until(lambda: [member.id for member in node.members()] == ["test"])


def test_a_spawned_worker_leaves_with_a_node_from_its_imports(cluster: str, tmp_path: Path) -> None:
    code = """
import multiprocessing, plasmid
def work():
    node.wait_joined()
    node.shared["sale"] = "on"
if __name__ == "__main__":
    with multiprocessing.get_context("spawn").Pool(1) as pool:
        pool.apply(work)
else:
    node = plasmid.Node(CLUSTER, "worker")
"""
    with plasmid.Node(cluster) as node:
        run(code, cluster, tmp_path)
        wait_until(lambda: node.host.status("worker") == "left")
        assert node.shared["sale"] == "on"


def test_sigterm_still_ends_a_worker_that_is_in_native_code(cluster: str, tmp_path: Path) -> None:
    code = """
import ctypes, multiprocessing, plasmid
def work(pipe):
    node = plasmid.Node(CLUSTER, "worker")
    node.wait_joined()
    node.shared["sale"] = "on"
    pipe.send("started")
    while True:
        ctypes.PyDLL(None).system(b"exec sleep 0.1")
ours, theirs = multiprocessing.Pipe()
process = multiprocessing.get_context("fork").Process(target=work, args=(theirs,))
process.start()
ours.recv()
process.terminate()
process.join()
print(process.exitcode)
"""
    with plasmid.Node(cluster) as node:
        assert run(code, cluster, tmp_path).stdout == f"{-signal.SIGTERM}\n"
        wait_until(lambda: (node.shared.get("sale"), node.host.status("worker")) == ("on", "left"))


def test_a_worker_leaves_if_sigterm_comes_during_its_start(cluster: str, tmp_path: Path) -> None:
    # The warning about the option is logged before the constructor returns.
    code = """
import logging, os, signal, threading, plasmid
def terminate(record):
    signal.raise_signal(signal.SIGTERM)
    threading.Event().wait()
logging.getLogger("plasmid").addFilter(terminate)
if os.fork() == 0:
    plasmid.Node(CLUSTER, "worker", evict_after_ms=1)
print(os.waitstatus_to_exitcode(os.wait()[1]))
"""
    with plasmid.Node(cluster) as node:
        assert run(code, cluster, tmp_path).stdout == f"{-signal.SIGTERM}\n"
        wait_until(lambda: node.host.status("worker") == "left")


@pytest.mark.parametrize("task", ["list(node.changes())", "while True: node['k'] = 'v'"])
def test_a_worker_does_not_run_on_after_sigterm(cluster: str, tmp_path: Path, task: str) -> None:
    code = f"""
import os, signal, threading, plasmid
for _ in range(10):
    if os.fork() == 0:
        node = plasmid.Node(CLUSTER)
        threading.Timer(0.05, os.kill, [os.getpid(), signal.SIGTERM]).start()
        try:
            {task}
        finally:
            os.write(1, b"the task has ended ")
    print(os.waitstatus_to_exitcode(os.wait()[1]), flush=True)
"""
    with plasmid.Node(cluster):
        assert run(code, cluster, tmp_path).stdout == f"{-signal.SIGTERM}\n" * 10


def test_the_program_keeps_its_own_ways_to_end(cluster: str, tmp_path: Path) -> None:
    code = """
import os, signal, plasmid
end = os._exit
with plasmid.Node(CLUSTER):
    assert os._exit is end
if os.fork() == 0:
    signal.signal(signal.SIGTERM, lambda *_: print("handled", flush=True))
    node = plasmid.Node(CLUSTER)
    signal.raise_signal(signal.SIGTERM)
    node["key"] = "still open"
    os._exit(3)
print(os.waitstatus_to_exitcode(os.wait()[1]))
"""
    assert run(code, cluster, tmp_path).stdout == "handled\n3\n"


@pytest.mark.parametrize(
    "call",
    [
        "plasmid.Node(CLUSTER, seeds=forever())",
        "host.shared.update(forever())",
        "plasmid.DurableState(Slow())",
        "logging.getLogger('plasmid').addFilter(Slow.__fspath__); host.receive(foreign)",
    ],
)
def test_a_daemon_thread_can_be_in_a_call_at_exit(call: str, cluster: str, tmp_path: Path) -> None:
    code = f"""
import logging, threading, time, plasmid

host, foreign = plasmid.Host("a"), plasmid.Host("b", cluster="other").initiate()
is_inside = threading.Event()

def forever():
    is_inside.set()
    while True:
        time.sleep(0.001)
    yield

class Slow:
    def __fspath__(self):
        next(forever())

class Last:
    def __del__(self, sleep=time.sleep):
        sleep(0.05)

def work():
    {call}

threading.Thread(target=work, daemon=True).start()
is_inside.wait()
# This keeps the interpreter shutting down until the thread has woken up.
logging.last = Last()
"""
    assert run(code, cluster, tmp_path).stderr == ""
