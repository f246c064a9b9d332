"""The tests and names of the releases that are not checked, each with its reason.

Every other test of a release must pass unedited. Add an entry only if a test checks something that
no user can rely on. An entry is a file, or `FILE::TEST`. It applies to every release that has it.
A test that only a busy machine fails belongs in races.py.
"""

REPOSITORY = "checks the repository, not the interface"
PRIVATE = "uses a private name"
BYTES = "pins the bytes or sizes of the messages that a host sends, which may gain sections"
OPEN_FILE = "pins that a forked child has its parent's state file open until it frees the host"

# These files of 737c5e8 take a minute each, and the newest release has the same checks.
SUPERSEDED = ["js/test/memory.test.js", "tests/c/node_starts.c"]

# In python/tests. A test with parameters can be named by the start of its id.
PYTHON = {
    "test_stubs.py": REPOSITORY,
    "test_operations.py": REPOSITORY,
    "test_adapters.py::test_the_oldest_version_is_declared_tested_and_documented": REPOSITORY,
    "test_adapters.py::test_after_a_moment_a_hit_waits_only_for_counts_that_are_arriving": PRIVATE,
    "test_package.py::test_the_package_has_the_version_of_the_repository": REPOSITORY,
    "test_package.py::test_pip_finds_the_package_in_the_root_of_the_repository": REPOSITORY,
    "test_package.py::test_the_package_contains_the_licences_of_its_parts": REPOSITORY,
    "test_package.py::test_a_tool_that_freezes_programs_finds_all_that_the_extension_imports": (
        REPOSITORY
    ),
    "test_package.py::test_asyncio_is_loaded_only_when_it_is_used": PRIVATE,
    "test_log.py::test_a_file_that_fails_is_reported": (
        "pins a loss: a host whose directory was deleted fails, instead of writing its file again"
    ),
    "test_processes.py::test_a_forked_child_can_only_read_the_host_of_its_parent[in a f": OPEN_FILE,
    "test_processes.py::test_a_forked_child_can_only_read_the_host_of_its_parent[relax": OPEN_FILE,
    "test_recordings.py": BYTES,
}

# The same for 737c5e8 alone. The newest release lacks these tests, or has corrected them.
PYTHON_IN_OLDEST = {
    "test_log.py::test_a_warning_is_repeated_after_a_minute": PRIVATE,
    "test_node.py::test_closed_nodes_leave_no_thread_and_no_descriptor": (
        "does not wait for the thread of the log, so it sometimes fails with the release itself"
    ),
    "test_transcripts.py::test_transcript": BYTES + " (test_python.py runs them without the sizes)",
    "test_host.py::test_hosts_without_a_seed_choose_at_random": BYTES + " (these have a sketch)",
    "test_durable_processes.py::test_a_forked_child_does_not_close_the_file_of_its_parent": (
        OPEN_FILE
    ),
    "test_vectors.py::test_hosts_produce_these_messages": BYTES,
    "test_vectors.py::test_streams_transmit_these_bytes": BYTES,
    "test_durable.py::test_a_wrong_file_is_refused_and_not_changed[<lambda>-DamagedError-is dam": (
        "pins the advice to delete a damaged file, which destroys data"
    ),
}

# In tests/transcripts. The last interpreter in Python lacks the commands of these transcripts.
TRANSCRIPTS = [
    "gossiper.txt",
    "marks.txt",
    "messages.txt",
    "messages_and_clocks.txt",
    "totals.txt",
    "totals_and_clocks.txt",
]

# In js/test.
JAVASCRIPT = {
    "recordings.test.js": BYTES,
    "generated.test.js": REPOSITORY,
    "package.test.js::the manifest for git URLs agrees with that of the package": REPOSITORY,
    "package.test.js::publint and attw find nothing": REPOSITORY,
    "host.test.js::the addon never gets memory that another thread can change": PRIVATE,
    "process.test.js::errors are converted in a separate VM context, as under Jest": PRIVATE,
    "process.test.js::with permissions, the package needs --allow-addons, and the error says so": (
        "expects the import to fail. It now works with WebAssembly, and `new Node` gives that error"
    ),
}

# In the Rust crates, by the name that Cargo prints.
RUST = {
    "command::totals::a_delete_leaves_the_keys_of_totals_and_says_so": (
        "pins a wrong result: `delete --prefix` reports a success, and the total stays"
    ),
    "command::members::only_a_dead_member_is_evicted": (
        "pins the bytes of `members --json`, which may gain fields. test_command.py compares them"
    ),
}

# Items of the hidden module `plasmid_core::internal` in 5af267ac, which only the crate `plasmid`
# may use: its collections, its sorts, and a hook that took one of these collections.
RUST_INTERNAL = (
    r"(FlatMap|FlatSet)::\w+|Entry::(and_modify|or_default|or_insert|or_insert_with)"
    r"|ascending|by|by_key|by_cached_key|Gossiper::confirm"
)

# In go/.
GO = {
    "TestRecordings": BYTES,
    "TestAReplayFailsAtEveryChangedLine": "checks the replay of the tests, not the interface",
    "TestAVendoredCopyCompiles": REPOSITORY,
}

# The classes whose constructors only the npm package itself calls. Their arguments are private.
PRIVATE_CONSTRUCTORS = ["Batch", "Changes", "Exchange", "GossipStream", "PlasmidError", "SharedMap"]

# In tests/c.
C = {
    "replay.c": BYTES,
    "panic.c": "needs a build of the library that only tests use",
    "neighbours.c": "checks how the static library is packaged",
    "plugin_loader.c": "checks how the libraries are packaged, and does not call them",
}

# The programs in tests/c that run only after they are compiled again.
C_ONLY_COMPILED_AGAIN = {
    "tests/c/arguments.c": "expects the library to have exactly the version of the header",
}

# The checks in tests/c that fail by chance. A program that fails at one of them runs once more.
C_BY_CHANCE = {
    "durable.c:98:": "damages a random byte by writing 0xee, which it already is in 1 of 256 runs",
    # The same check, in the oldest and in the newest release.
    "host.c:220:": "expects two random digests to differ, which fails in 1 of 81 runs",
    "host.c:143:": "expects two random digests to differ, which fails in 1 of 81 runs",
}

# The constants of plasmid.h that change with every version.
VERSION_CONSTANTS = "PLASMID_VERSION_"
