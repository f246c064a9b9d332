"""The tests of the releases that a busy machine can fail, each with what it assumes.

test_races.py runs them alone, and tries again after a failure. The entries are as in left_out.py.
"""

PYTHON = {
    "test_node.py::test_members_have_an_id_a_state_and_an_address": (
        "a new node has not found its peer yet"
    ),
    "test_node_processes.py::test_control_c_interrupts_leave": "SIGSTOP stops all threads at once",
    "test_deprecated_aio.py::test_bad_peers_are_counted_and_gossip_continues": (
        "no round is under way when the two drivers close"
    ),
    "test_threads.py::test_other_threads_run_during_long_calls": (
        "another thread gets the processor within a fixed number of calls"
    ),
    "test_durable_files.py::test_a_node_that_cannot_write_notices_a_killed_member": (
        "two nodes connect within a second"
    ),
}

JAVASCRIPT = {
    "exit.test.js": "two new nodes meet an older one before they meet each other",
    "memory.test.js": "200,000 rounds take less than two minutes",
    "follow-ws.test.js::own and shared keys expire on an idle node": (
        "a key reaches a follower within 300 ms"
    ),
    "start.test.js::waitReady names a silent seed, and can be aborted": (
        "a node calls its seed within 50 ms"
    ),
}

C = {
    "node_starts.c": "the kernel stops listing a thread as soon as it is joined",
}

# These tests take a minute, and a later release has the same checks. So they do not run, but the C
# programs are still compiled.
SUPERSEDED = {
    ("737c5e8", "node_starts.c"): "e15881b9 only adds a message for systems without /proc",
    ("e15881b9", "node_starts.c"): "25858cfb counts allocated bytes, so it needs fewer starts",
    ("e15881b9", "memory.test.js"): "`make test-js-memory` repeats the same calls as often",
}
