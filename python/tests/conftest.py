"""Fixtures that several tests use."""

import os
import uuid

import pytest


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
