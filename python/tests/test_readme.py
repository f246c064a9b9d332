"""Runs the first Python program of the README."""

from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]


def test_the_example_prints_what_the_page_shows(
    cluster: str, capsys: pytest.CaptureFixture[str]
) -> None:
    exec((ROOT / "examples/hello.py").read_text().replace('"guide"', repr(cluster)), {})
    printed = capsys.readouterr().out.strip()
    assert f"examples/hello.py   # prints: {printed}\n" in (ROOT / "README.md").read_text()
