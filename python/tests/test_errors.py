"""Exceptions and their attributes."""

import pickle
import re

import pytest
from common import ROOT, exchange

import plasmid

# The status of the C library for each exception.
STATUSES: dict[type[plasmid.Error], str] = {
    plasmid.BudgetError: "BUFFER_TOO_SHORT",
    plasmid.DecodeError: "MALFORMED",
    plasmid.LimitError: "LIMIT",
    plasmid.BusyError: "BUSY",
    plasmid.ForeignError: "FOREIGN",
    plasmid.UnsealedError: "UNSEALED",
    plasmid.UnknownSecretError: "UNKNOWN_SECRET",
    plasmid.ConflictError: "CONFLICT",
    plasmid.LeftError: "LEFT",
    plasmid.UnknownParticipantError: "NOT_FOUND",
    plasmid.OwnParticipantError: "INVALID_ARGUMENT",
    plasmid.StoreError: "STORE",
    plasmid.InUseError: "IN_USE",
    plasmid.DamagedError: "MALFORMED",
    plasmid.ClosedError: "CLOSED",
    plasmid.TimedOutError: "TIMED_OUT",
    plasmid.AddressError: "ADDRESS",
    plasmid.UnconfirmedError: "UNCONFIRMED",
    plasmid.InternalError: "INTERNAL",
}


def test_codes_are_the_same_as_in_the_c_header() -> None:
    header = (ROOT / "include" / "plasmid.h").read_text()
    numbers = dict(re.findall(r"#define PLASMID_(\w+) (\d+)", header))
    assert {kind: str(kind.code) for kind in STATUSES} == {
        kind: numbers[name] for kind, name in STATUSES.items()
    }
    direct = plasmid.Error.__subclasses__()
    kinds = {*direct, *(kind for one in direct for kind in one.__subclasses__())}
    assert set(STATUSES) == {kind for kind in kinds if kind.__module__ == "plasmid.errors"}


def test_wrong_arguments_raise_value_errors() -> None:
    for kind in (
        plasmid.BudgetError,
        plasmid.DamagedError,
        plasmid.DecodeError,
        plasmid.LimitError,
        plasmid.OwnParticipantError,
    ):
        assert issubclass(kind, ValueError)
    assert issubclass(plasmid.UnknownParticipantError, KeyError)


def test_errors_of_the_file_are_os_errors() -> None:
    assert issubclass(plasmid.StoreError, OSError)
    assert issubclass(plasmid.InUseError, plasmid.StoreError)
    assert issubclass(plasmid.DamagedError, plasmid.StoreError)
    error = plasmid.StoreError(2, "cannot open 'a': it is not there", "a")
    assert (error.errno, error.filename) == (2, "a")
    assert str(error) == "cannot open 'a': it is not there"
    # Using a closed host is a programming error, not an I/O error.
    assert not issubclass(plasmid.ClosedError, OSError)


def test_the_error_for_a_limit_has_its_numbers() -> None:
    host = plasmid.Host("a", key_bytes=3, value_bytes=4)
    with pytest.raises(plasmid.LimitError, match="value_bytes is 5, the limit is 4") as caught:
        host["k"] = "12345"
    assert (caught.value.limit, caught.value.value, caught.value.max) == ("value_bytes", 5, 4)
    with pytest.raises(plasmid.LimitError, match="key_bytes is 4, the limit is 3"):
        host.set("four", "v")
    with pytest.raises(plasmid.BudgetError, match="use at least 512 bytes"):
        host.initiate(511)


def test_errors_can_be_pickled() -> None:
    for error in (
        plasmid.DecodeError("text"),
        plasmid.LimitError("text", "key_bytes", 2, 1),
        plasmid.BudgetError("text", 512),
        plasmid.UnknownParticipantError("text"),
        plasmid.StoreError("text"),
        plasmid.DamagedError("text"),
        plasmid.TimedOutError("text"),
    ):
        twin = pickle.loads(pickle.dumps(error))
        assert type(twin) is type(error)
        assert str(twin) == "text"
        assert twin.__dict__ == error.__dict__


def test_after_a_panic_every_call_raises_an_internal_error(
    capfd: pytest.CaptureFixture[str],
) -> None:
    host, other = plasmid.Host("a"), plasmid.Host("b")
    stream = host.create_stream()
    panic = getattr(host, "_panic", None)
    if panic is None:
        pytest.skip("built without debug assertions")
    with pytest.raises(plasmid.InternalError):
        panic()
    assert "a test has asked for this panic" in capfd.readouterr().err
    for call in (
        host.initiate,
        host.keys,
        host.changes,
        host.snapshot,
        stream.transmit,
        lambda: host.tick(1),
        lambda: host.set("k", "v"),
    ):
        with pytest.raises(plasmid.InternalError, match="an earlier call has panicked"):
            call()
    # Other hosts still work.
    exchange(other, plasmid.Host("c"))
