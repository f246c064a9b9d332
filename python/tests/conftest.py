"""Fixtures that several tests use."""

import uuid

import pytest


@pytest.fixture
def cluster() -> str:
    """Return a unique cluster name.

    With a common name, the nodes of different tests on this machine would find each other.
    """
    return f"test {uuid.uuid4()}"
