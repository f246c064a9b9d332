"""The released tests that a busy machine can fail, each with what it assumes.

test_races.py runs them alone, and tries again after a failure. The entries are as in left_out.py.
"""

from releases import NEWEST, OLDEST

IN_BOTH = {
    "test_waiting.py::test_a_loop_gets_every_change_until_the_host_is_closed": (
        "no concurrent write is reported twice, which the release itself may do"
    ),
}

IN_NEWEST = {
    "test_totals.py::test_a_fixed_window_counts_the_hits_of_a_worker_that_has_exited": (
        "a new node joins within a quarter of a second"
    ),
}

IN_OLDEST = {
    "test_node.py::test_members_have_an_id_a_state_and_an_address": (
        "a new node has not found its peer yet"
    ),
    "test_node_processes.py::test_control_c_interrupts_leave": "SIGSTOP stops all threads at once",
    "test_threads.py::test_other_threads_run_during_long_calls": (
        "another thread gets the processor within a fixed number of calls"
    ),
}

PYTHON = {OLDEST: IN_BOTH | IN_OLDEST, NEWEST: IN_BOTH | IN_NEWEST}

# In the oldest release.
JAVASCRIPT = {"exit.test.js": "two new nodes meet an older one before they meet each other"}
