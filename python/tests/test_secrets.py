"""Hosts with secrets seal their messages, and refuse those of strangers."""

import pytest
from common import exchange, pump

import plasmid

OLD, NEW = "07" * 32, bytes(32)


def host(id: str, *secrets: str | bytes, accept_unsealed: bool = False) -> plasmid.Host[str]:
    created = plasmid.Host(id, secrets=secrets, accept_unsealed=accept_unsealed)
    created["name"] = id
    return created


def test_strangers_get_no_answer(caplog: pytest.LogCaptureFixture) -> None:
    a, b = host("sealed a", OLD), host("sealed b", bytes.fromhex(OLD))
    exchange(a, b)
    assert a.get("name", participant="sealed b") == "sealed b"

    with pytest.raises(plasmid.UnsealedError, match="it needs the secrets of this host"):
        a.receive(host("stranger").initiate())
    with pytest.raises(plasmid.UnknownSecretError, match="a secret that is not in the keyring"):
        a.receive(host("other", NEW).initiate())
    with pytest.raises(plasmid.UnknownSecretError):
        pump(host("on a stream", NEW).create_stream(), a.exchange())
    assert a.refused_messages == {
        "malformed": 0,
        "foreign": 0,
        "too_large": 0,
        "unsealed": 1,
        "unknown_secret": 2,
    }
    assert caplog.messages == [
        "host 'sealed a': refused a message that is not sealed: if its sender belongs to this"
        " cluster, it needs the option `secrets`",
        "host 'sealed a': refused a message that is sealed with a secret that is not in the"
        " keyring: if its sender belongs to this cluster, compare the option `secrets` of both"
        " hosts",
    ]


def test_secrets_are_rotated_in_three_steps() -> None:
    a, b = host("a", OLD), host("b", OLD)
    steps: list[list[str | bytes]] = [[OLD, NEW], [NEW, OLD], [NEW]]
    for step in steps:
        a.set_secrets(step)
        exchange(a, b)
        exchange(b, a)
        b.set_secrets(step)
        exchange(a, b)
    with pytest.raises(plasmid.UnknownSecretError):
        a.receive(host("late", OLD).initiate())


def test_a_running_cluster_can_introduce_secrets() -> None:
    before, after = host("before"), host("after", OLD, accept_unsealed=True)
    exchange(before, after)
    after.set_secrets([OLD])
    with pytest.raises(plasmid.UnsealedError):
        after.receive(before.initiate())


def test_a_new_secret_is_text() -> None:
    secret = plasmid.new_secret()
    assert len(secret) == 64
    assert secret != plasmid.new_secret()
    # A trailing newline is accepted, because secrets are often read from files.
    exchange(host("a", secret), host("b", secret + "\n"))


def test_wrong_secrets_are_refused() -> None:
    # A text of 32 characters must not pass as 32 raw bytes: it is half a secret, or a password.
    for wrong in ("short", "g" * 64, b"", b"x" * 64, OLD[:32], "correct horse battery staple 123"):
        with pytest.raises(ValueError, match="a secret has 32 random bytes, or 64 hexadecimal"):
            host("a", wrong)
    # A single secret without a list must not be iterated as a list of characters.
    for one in (OLD, NEW, 7):
        with pytest.raises(TypeError, match="expected a list of secrets, not"):
            plasmid.Host("a", secrets=one)  # type: ignore[arg-type]
    a, b = host("a", OLD), host("b", OLD)
    with pytest.raises(ValueError, match="32 random bytes"):
        a.set_secrets([NEW, "short"])
    with pytest.raises(ValueError, match="a running host must keep one"):
        a.set_secrets([])
    exchange(a, b)
