"""Fixtures that several tests use."""

import importlib
import os
import signal
import uuid
from collections.abc import Iterator
from pathlib import Path

import pytest
from platform_needs import UNUSABLE_FILES, missing_need, needs_linux

collect_ignore = UNUSABLE_FILES

# A shell makes its background jobs ignore SIGINT. The tests and their programs need that signal.
signal.signal(signal.SIGINT, signal.default_int_handler)


def pytest_configure() -> None:
    try:
        importlib.import_module("plasmid._native")
    except ImportError as error:
        advice = "run `make setup`, and then `. .venv/bin/activate`"
        raise pytest.UsageError(f"{error}: {advice}") from error


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    for name in UNUSABLE_FILES:
        terminalreporter.write_line(f"SKIPPED: {name}, because it needs fork")


def pytest_itemcollected(item: pytest.Item) -> None:
    if needs_linux(f"{item.path.name}::{item.name}"):
        item.add_marker("linux")


def pytest_runtest_setup(item: pytest.Item) -> None:
    if need := missing_need(f"{item.path.name}::{item.name}"):
        pytest.skip(f"SKIPPED: this test needs {need}")


@pytest.fixture(autouse=True)
def without_inherited_options(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the variables of the developer's shell away from `Node.from_env`."""
    for name in [name for name in os.environ if name.startswith("PLASMID_")]:
        monkeypatch.delenv(name)


@pytest.fixture
def cluster() -> str:
    """Return a unique cluster name.

    With a common name, the nodes of different tests on this machine would find each other.
    """
    return f"test {uuid.uuid4()}"


@pytest.fixture
def node(cluster: str) -> Iterator[object]:
    """Return a running node of the test's cluster. Its id is "test"."""
    import plasmid  # Without a build, `pytest_configure` must fail before any import does.

    with plasmid.Node(cluster, "test") as node:
        yield node


@pytest.fixture
def path(tmp_path: Path) -> Path:
    """Return the path for a state file, in an empty directory."""
    return tmp_path / "a.state"
