"""plasmid serves the first interpreter of a process that imports it, and refuses all others."""

import pytest
from common import run_python

pytest.importorskip("_testcapi", reason="SKIPPED: this Python lacks its module _testcapi")

USE = """
import sys, threading
try:
    import plasmid
except ImportError as error:
    print(error, flush=True)
else:
    with plasmid.Node(CLUSTER) as node:
        try:
            node.host.receive(b"not a message")
        except plasmid.DecodeError:
            print("works", flush=True)
    # A sub-interpreter cannot end before its threads.
    for thread in set(threading.enumerate()) - {threading.current_thread()}:
        thread.join()
"""

MAIN = "exec(use)"
SUB = "assert _testcapi.run_in_subinterp(use) == 0"


def run(cluster: str, *steps: str) -> list[str]:
    use = USE.replace("CLUSTER", repr(cluster))
    code = "\n".join(["import _testcapi", f"use = {use!r}", *steps])
    return run_python("-c", code).stdout.splitlines()


@pytest.mark.parametrize("first", [MAIN, SUB], ids=["main", "sub"])
def test_a_second_interpreter_is_refused(cluster: str, first: str) -> None:
    result, refusal = run(cluster, first, SUB)
    assert result == "works"
    assert "another Python interpreter" in refusal
    assert "WSGIApplicationGroup %{GLOBAL}" in refusal


def test_the_main_interpreter_is_refused_after_a_sub_interpreter(cluster: str) -> None:
    result, refusal, again = run(cluster, SUB, MAIN, MAIN)
    assert result == "works"
    assert "another Python interpreter" in refusal
    assert again == refusal


def test_a_refusal_does_not_harm_the_first_interpreter(cluster: str) -> None:
    assert run(cluster, MAIN, SUB, MAIN)[2] == "works"


def test_the_first_interpreter_can_import_the_package_again() -> None:
    code = """
import sys, plasmid
first = plasmid._native
for name in [name for name in sys.modules if name.startswith("plasmid")]:
    del sys.modules[name]
import plasmid
print(plasmid._native is first, plasmid.Host("a").id)
"""
    assert run_python("-c", code).stdout == "False a\n"
