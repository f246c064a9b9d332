"""Tests of flags.py that see neither each other nor a running server: `pytest test_flags.py`."""

import os
import uuid
from pathlib import Path

import pytest
from flags import Flags


@pytest.fixture(autouse=True)  # in conftest.py, it applies to all your tests
def own_cluster(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for name in list(os.environ):
        if name.startswith("PLASMID_"):
            monkeypatch.delenv(name)
    monkeypatch.setenv("PLASMID_CLUSTER", uuid.uuid4().hex)
    monkeypatch.setenv("PLASMID_DATA_DIR", str(tmp_path / "plasmid"))


def test_a_flag_reaches_another_worker() -> None:
    one, other = Flags(), Flags()
    with one.node, other.node:
        one.set("sale", False)
        one.node.wait_seen(timeout=60)  # instead of a sleep
        assert other.get("sale", True) is False


def test_a_flag_starts_with_its_default() -> None:
    flags = Flags()
    with flags.node:
        assert flags.get("sale", "unset") == "unset"
