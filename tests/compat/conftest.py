"""Fixtures that several parts use."""

import uuid

import pytest


@pytest.fixture
def cluster():
    """Return a cluster name that no other node has."""
    return f"compat-{uuid.uuid4()}"
