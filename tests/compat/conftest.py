"""Fixtures that several parts use."""

import os
import signal
import uuid
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from nodes import SECRET
from releases import RELEASE
from remote import TODAY

# A shell makes its background jobs ignore SIGINT. The programs of the release need that signal.
signal.signal(signal.SIGINT, signal.default_int_handler)


@pytest.fixture
def cluster():
    """Return a cluster name that no other node has."""
    return f"compat-{uuid.uuid4()}"


@pytest.fixture
def scratch():
    """Return an empty directory, in /dev/shm if it exists, because fsync is slow on a disk."""
    with TemporaryDirectory(dir="/dev/shm" if os.path.isdir("/dev/shm") else None) as directory:
        yield Path(directory)


@pytest.fixture(params=[[], [SECRET]], ids=["open", "secret"])
def secrets(request):
    return request.param


@pytest.fixture(params=["old, new", "new, old"])
def builds(request):
    """Return the release and today's build, in each order."""
    return (RELEASE, TODAY) if request.param == "old, new" else (TODAY, RELEASE)
