"""The tests that cannot run on every platform, each with what it needs."""

import sys

# A key is the start of `FILE::TEST`.
_NEED_LINUX = {
    "test_data_directory.py": "LD_PRELOAD and access lists",
    "test_disks.py": "LD_PRELOAD",
    "test_input.py::test_nodes_of_one_machine": "network namespaces",
    "test_many_readers.py::test_each_reader_gets_the_message[threads]": "to block without a pipe",
    "test_node.py::test_closed_nodes_leave_no_thread": "/proc",
    "test_node.py::test_a_node_finds_seeds": "the address 127.0.0.2",
    "test_users.py": "the user of a socket",
}
_NEED_UNIX = {
    "test_adapters.py::test_a_raised_signal": "signals",
    "test_aio.py::test_failed_connections": "a server that survives a reset before its accept",
    "test_durable_files.py": "resource limits, fork and symbolic links",
    "test_greenlets.py": "signals, gevent and eventlet",
    "test_log.py::test_a_file_that_cannot_be_closed": "resource limits",
    "test_log.py::test_a_file_that_fails": "to delete a directory with an open file",
    "test_make.py": "make and a shell",
    "test_nats.py": "signals",
    "test_recipes.py": "signals",
    "test_repr.py::test_a_forked_child": "fork",
    "test_runtimes.py": "servers that fork",
    "test_servers.py": "servers that fork",
    "test_start_and_exit.py::test_a_node_starts_with_its_saved_keys": "resource limits",
    "test_waiting.py::test_control_c": "signals",
    "test_workers.py": "fork",
}

# These files cannot even be imported without `fork`.
_FORKING = ["test_node_processes.py", "test_processes.py"]

UNUSABLE_FILES = _FORKING if sys.platform == "win32" else []


def needs_linux(test: str) -> bool:
    """Return whether a test, which is named `FILE::TEST`, cannot run on a Mac."""
    return test.startswith(tuple(_NEED_LINUX))


def missing_need(test: str) -> str | None:
    """Return what this platform lacks for a test, which is named `FILE::TEST`."""
    needs = {} if sys.platform == "linux" else _NEED_LINUX
    needs = needs | _NEED_UNIX if sys.platform == "win32" else needs
    return next((need for start, need in needs.items() if test.startswith(start)), None)
