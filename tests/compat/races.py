"""The released tests that a busy machine can fail, each with what it assumes.

test_races.py runs them alone, and tries again after a failure. The entries are as in left_out.py.
"""

from releases import OLDEST

IN_OLDEST = {
    "test_waiting.py::test_a_loop_gets_every_change_until_the_host_is_closed": (
        "no concurrent write is reported twice, which the release itself may do"
    ),
    "test_node.py::test_members_have_an_id_a_state_and_an_address": (
        "a new node has not found its peer yet"
    ),
    "test_node_processes.py::test_control_c_interrupts_leave": "SIGSTOP stops all threads at once",
    "test_threads.py::test_other_threads_run_during_long_calls": (
        "another thread gets the processor within a fixed number of calls"
    ),
}

PYTHON = {OLDEST: IN_OLDEST}

# In the oldest release.
JAVASCRIPT = {"exit.test.js": "two new nodes meet an older one before they meet each other"}
