"""`Host.snapshot` and `Host.restore`."""

from typing import Any

import pytest

import plasmid

SNAPSHOT = plasmid.Host("a", generation=5).snapshot()


def test_a_restored_host_has_a_greater_generation() -> None:
    assert plasmid.Host.restore(SNAPSHOT).generation >> 16 > 1_577_836_800_000
    assert plasmid.Host.restore(SNAPSHOT, generation=1).generation > 5
    assert plasmid.Host.restore(SNAPSHOT, generation=70).generation >= 70


def test_restore_takes_the_options_of_a_host() -> None:
    options: dict[str, Any] = {"ordering": "breadth", "cluster": "", "value_bytes": 4, "seed": 1}
    host = plasmid.Host.restore(
        bytearray(SNAPSHOT), state=plasmid.LocalState(history=False), **options
    )
    with pytest.raises(plasmid.LimitError):
        host["k"] = "12345"
    host["n"], host["n"] = "1", "2"
    assert [value for _, value in host.history("n")] == ["2"]
    restore: Any = plasmid.Host.restore
    for wrong in ({"id": "b"}, {"colour": "red"}):
        text = rf"Host.restore\(\) got an unexpected keyword argument '{next(iter(wrong))}'"
        with pytest.raises(TypeError, match=text):
            restore(SNAPSHOT, **wrong)
    with pytest.raises(TypeError):
        restore(SNAPSHOT, "b")
    with pytest.raises(TypeError):
        restore()
