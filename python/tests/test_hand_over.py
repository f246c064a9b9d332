"""What a program learns about its writes. The node's simulation tests the timing of closing."""

import pytest
from common import TIMEOUT

import plasmid

Log = pytest.LogCaptureFixture


def test_a_refused_write_fails_the_wait_and_is_a_warning(cluster: str, caplog: Log) -> None:
    with plasmid.Node(cluster, "member", value_bytes=1000) as member:
        member.wait_ready(TIMEOUT)
        with plasmid.Node(cluster) as writer:
            assert writer.wait_ready(TIMEOUT)
            writer.shared["rules"] = "x" * 5000
            with pytest.raises(plasmid.LimitError, match="'member' refuses 'rules'") as raised:
                writer.wait_seen(timeout=TIMEOUT)
        assert "rules" not in member.shared
    assert (raised.value.limit, raised.value.value, raised.value.max) == ("value_bytes", 5000, 1000)
    [warning] = [text for text in caplog.messages if "the node closes" in text]
    assert "'member' refuses 'rules', because its limit value_bytes is 1000" in warning
