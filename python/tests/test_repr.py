"""Every object has a useful and safe `repr`, in every state."""

import inspect
from typing import Any

import pytest
from common import in_child
from public import PUBLIC, SECRET, TEXT, samples

import plasmid


def check(objects: dict[str, Any]) -> None:
    for name, one in objects.items():
        text = repr(one)
        assert name in text or isinstance(one, bytes)
        assert " at 0x" not in text
        assert SECRET not in text
        assert text.isprintable(), name


def test_every_object_describes_itself_also_after_a_close(cluster: str) -> None:
    classes = {
        name
        for name, thing in PUBLIC.items()
        if inspect.isclass(thing) and not issubclass(thing, Exception | tuple)
    }
    with samples(cluster) as objects:
        assert set(objects) == classes
        check(objects)
        for name in ("Changes", "Diffs", "Messages", "Provider", "Totals"):
            assert f"prefix={TEXT!r}" in repr(objects[name])
        assert repr(objects["ChannelLayer"]) == "plasmid.channels.ChannelLayer(not running)"
    check(objects)


def test_a_forked_child_gets_no_error_and_no_warning(
    cluster: str, caplog: pytest.LogCaptureFixture
) -> None:
    def child() -> None:
        caplog.clear()
        check(objects)
        assert not caplog.records

    with samples(cluster) as objects:
        assert in_child(child) == 0


@pytest.mark.skipif(not hasattr(plasmid.Host, "_panic"), reason="built without debug assertions")
def test_a_broken_host_says_so(cluster: str) -> None:
    with samples(cluster) as objects:
        with pytest.raises(plasmid.InternalError):
            objects["Host"]._panic()
        check(objects)
        assert repr(objects["Host"]) == "plasmid.Host(broken)"
