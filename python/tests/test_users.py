"""Without a secret, a node links only with the processes of its own user."""

import os
import platform
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from common import Program, wait_until

import plasmid

ALICE, BOB, ROOT = 1001, 1002, 0

PROGRAM = """
# Another user may be unable to read the standard library.
import ctypes, json, os, struct, sys, plasmid, plasmid._log

def forbid_netlink():
    '''Installs a seccomp filter for x86-64, with which socket(AF_NETLINK) fails.'''
    rules = [(0x20, 0, 0, 0), (0x15, 0, 3, 41), (0x20, 0, 0, 16), (0x15, 0, 1, 16)]
    rules += [(6, 0, 0, 0x50061), (6, 0, 0, 0x7FFF0000)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *it) for it in rules))
    program = struct.pack("HP", len(rules), ctypes.addressof(code))
    assert ctypes.CDLL(None).prctl(22, ctypes.c_ulong(2), program, 0, 0) == 0

for line in sys.stdin:
    print(repr(eval(line)))
"""

Call = Callable[[str], Any]


@pytest.fixture
def start(cluster: str) -> Iterator[Callable[..., Call]]:
    """Return a function that starts a process of a user. That evaluates expressions."""
    if os.geteuid() != 0:
        pytest.skip("SKIPPED: this test needs root")

    def start(user: int, options: str | None = "", before: str = "None") -> Call:
        program = stack.enter_context(Program(PROGRAM))

        def call(expression: str) -> Any:
            program.write_line(expression)
            return eval(program.read_line())

        call(f"{before} and None, os.setuid({user})")
        if options is not None:
            call(f"(node := plasmid.Node({cluster!r}, {options})).wait_ready(240)")
        return call

    with ExitStack() as stack:
        yield start


def problems(call: Call) -> str:
    return " ".join(call("node.report()['problems']"))


@pytest.mark.parametrize("other", [BOB, ROOT])
def test_two_users_form_two_clusters(start: Callable[..., Call], other: int) -> None:
    first = {user: start(user) for user in (ALICE, other)}
    wait_until(lambda: f"refused a process of the user {other}" in problems(first[ALICE]))
    for user, call in first.items():
        assert call(f"node.shared.get('owner'), node.shared.set('owner', {user})")[0] is None
    second = {user: start(user) for user in first}
    for user in first:
        wait_until(partial(second[user], "node.report()['shared_memory']"))
        second[user](f"node.shared.set('more', {user}), node.wait_seen(timeout=240)")
    for user in first:
        for call in first[user], second[user]:
            assert call("dict(node.shared)") == {"owner": str(user), "more": str(user)}
            assert call("len(node.members()), node.stats()['siblings_without_ring']") == (2, 0)


@pytest.mark.parametrize("options", [f"secrets=[{plasmid.new_secret()!r}]", "listen='127.0.0.1'"])
def test_a_secret_or_an_address_admits_other_users(
    start: Callable[..., Call], options: str
) -> None:
    start(ALICE, options)("node.shared.set('sale', 'on')")
    assert start(BOB, options)("node.shared.get('sale')") == "on"


def test_the_node_of_another_user_gets_no_key_by_admitting_all(start: Callable[..., Call]) -> None:
    bob = start(BOB, "listen='127.0.0.1'")
    bob("node.shared.set('from', 'bob')")
    alice = start(ALICE)
    alice("node.shared.set('password', 'hunter2'), node.set('own', 'hunter2')")
    bob(f"node.join({alice('node.address')!r})")
    wait_until(lambda: f"the user {BOB}" in problems(alice) and "one user" in problems(bob))
    assert bob("dict(node.shared), node.host.get_from_all('own')") == ({"from": "bob"}, {})
    assert alice("dict(node.shared)") == {"password": "hunter2"}


def test_a_node_has_the_user_to_which_it_has_changed(start: Callable[..., Call]) -> None:
    worker = start(ROOT)
    worker(f"node.shared.set('sale', 'on'), os.setuid({ALICE})")
    assert [start(it)("node.shared.get('sale')") for it in (BOB, ROOT, ALICE)] == [None, None, "on"]


@pytest.mark.skipif(platform.machine() != "x86_64", reason="SKIPPED: the filter is for x86-64")
def test_a_node_refuses_only_if_it_has_neither_source_of_users(
    start: Callable[..., Call], tmp_path: Path
) -> None:
    start(ALICE)("node.shared.set('sale', 'on')")
    no_netlink, no_proc = "forbid_netlink()", f"os.chroot({str(tmp_path)!r})"
    for before in no_netlink, no_proc:
        assert start(ALICE, before=before)("node.shared.get('sale')") == "on"
    blind = start(ALICE, before=f"({no_netlink}, {no_proc})")
    assert blind("node.shared.get('sale')") is None
    wait_until(lambda: "its user is unknown" in problems(blind))
    assert "give all nodes the same secret" in problems(blind)
