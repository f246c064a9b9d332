"""Hosts return `str`, or `bytes` if they are created with `text=False`."""

from typing import Any

from common import exchange, pump

import plasmid

# Two bytes that are invalid in UTF-8, with a NUL between them.
NOT_UTF8 = b"\xff\x00\xc3"
AS_TEXT = "\udcff\0\udcc3"


def test_nothing_that_a_peer_writes_raises_an_exception() -> None:
    peer = plasmid.Host(NOT_UTF8, generation=1)
    peer[NOT_UTF8] = NOT_UTF8
    host = plasmid.Host("a")
    exchange(host, peer)
    assert host.participants() == ["a", AS_TEXT]
    assert host.items(AS_TEXT) == [(AS_TEXT, AS_TEXT)]
    assert host.get_from_all(AS_TEXT) == {AS_TEXT: AS_TEXT}
    assert host.changes(participant=AS_TEXT)[0] == [
        ("join", AS_TEXT, None, None, 1, 1, False),
        ("set", AS_TEXT, AS_TEXT, AS_TEXT, 1, 1, False),
    ]
    assert repr(peer) == "plasmid.Host('\\udcff\\x00\\udcc3', max_version=1, participants=1)"
    # Writing the decoded text back stores the original bytes.
    host[AS_TEXT] = host.get(AS_TEXT, "", participant=AS_TEXT)
    assert plasmid.Host.restore(host.snapshot(), text=False).items() == [(NOT_UTF8, NOT_UTF8)]


def test_a_host_can_return_bytes() -> None:
    host, peer = plasmid.Host("a", text=False), plasmid.Host("b", generation=1)
    peer["k"] = "ü"
    del peer["k"]
    peer["l"] = "ü"
    pump(host.create_stream(), peer.exchange())
    value = "ü".encode()
    assert host.id == b"a"
    assert host.participants() == [b"a", b"b"]
    assert host.get("l", participant="b") == value
    assert host.get_from_all("l") == {b"b": value}
    assert host.get_from_all("absent") == {}
    assert host.keys("b") == [b"l"]
    assert host.values("b") == [value]
    assert host.items("b") == [(b"l", value)]
    assert host.history("l", participant="b") == [(3, value)]
    assert host.updates("b") == [(1, b"k", value), (2, b"k", None), (3, b"l", value)]
    assert host.changes(prefix="l", participant="b")[0] == [
        ("join", b"b", None, None, 3, 1, False),
        ("set", b"b", b"l", value, 3, 1, False),
    ]
    host["own"] = 1
    assert list(host) == [b"own"]
    assert host["own"] == b"1"
    host.shared["k"] = 0.5
    assert host.shared["k"] == host.shared.get("k") == host.shared.setdefault("k", "v") == b"0.5"
    assert host.shared == {b"k": b"0.5"}
    assert host.shared.popitem() == (b"k", b"0.5")


def test_the_option_text_is_not_stored_in_files_or_snapshots(tmp_path: object) -> None:
    state = plasmid.DurableState(f"{tmp_path}/state")
    with plasmid.Host("a", text=False, state=state) as host:
        host["k"] = "v"
    with plasmid.Host("a", state=state) as again:
        assert again["k"] == "v"
        assert plasmid.Host.restore(again.snapshot(), text=False)["k"] == b"v"


def test_generic_classes_can_be_subscripted() -> None:
    assert repr(plasmid.Node[bytes]) == "plasmid.Node[bytes]"
    change: Any = plasmid.Change
    assert "SetChange[bytes]" in repr(change[bytes])
