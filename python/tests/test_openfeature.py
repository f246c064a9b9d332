"""The provider's status, events and values, through the SDK of OpenFeature."""

import copy
import json
import queue
import socket
import threading
from collections.abc import Iterator
from typing import Any

import pytest
from common import TIMEOUT, wait_until

import plasmid

pytest.importorskip("openfeature")

from openfeature import api
from openfeature.evaluation_context import EvaluationContext
from openfeature.event import ProviderEvent
from openfeature.exception import ErrorCode, ProviderNotReadyError
from openfeature.provider import ProviderStatus

from plasmid.openfeature import Provider


@pytest.fixture(autouse=True)
def without_providers() -> Iterator[None]:
    yield
    api.clear_providers()


def test_the_provider_follows_the_life_of_its_node(cluster: str) -> None:
    client, changed = api.get_client(), queue.Queue[Any]()
    client.add_handler(ProviderEvent.PROVIDER_CONFIGURATION_CHANGED, changed.put)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        seed = f"127.0.0.1:{silent.getsockname()[1]}"
        node = plasmid.Node(cluster, seeds=[seed], encoding="json")
        if hasattr(api, "set_provider_and_wait"):
            with pytest.raises(ProviderNotReadyError):
                api.set_provider_and_wait(Provider(node, timeout=0))
        else:
            api.set_provider(Provider(node, timeout=0))
            assert client.get_provider_status() == ProviderStatus.ERROR
        assert client.get_boolean_details("sale", False).error_code == ErrorCode.PROVIDER_NOT_READY
    with plasmid.Node(cluster, listen=seed), node:
        wait_until(lambda: client.get_provider_status() == ProviderStatus.READY)
        assert client.get_boolean_details("sale", False).error_code == ErrorCode.FLAG_NOT_FOUND
        node.shared["flags/sale"] = True
        assert changed.get(timeout=TIMEOUT).flags_changed == ["sale"]
    wait_until(lambda: client.get_provider_status() == ProviderStatus.STALE)
    details = client.get_boolean_details("sale", False)
    assert (details.value, details.reason) == (True, "STALE")


@pytest.mark.parametrize("closes", [False, True])
def test_a_provider_emits_nothing_after_its_shutdown(
    closes: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise a provider that is registered again would report a change twice."""
    monkeypatch.setattr("plasmid.openfeature._PATIENCE", TIMEOUT)
    host, events = plasmid.Host("a"), queue.Queue[Any]()
    provider, others = Provider(host, ""), set(threading.enumerate())
    monkeypatch.setattr(provider, "emit", lambda event, _details: events.put(event))
    provider.initialize(EvaluationContext())
    (thread,) = set(threading.enumerate()) - others
    host.shared["sale"] = "on"
    assert events.get(timeout=TIMEOUT) == ProviderEvent.PROVIDER_CONFIGURATION_CHANGED
    provider.shutdown()
    if closes:
        host.close()
    else:
        host.shared["sale"] = "off"
    thread.join()
    assert events.empty()


@pytest.mark.parametrize("encoding", ["utf8", "bytes"])
def test_a_host_without_the_json_encoding_has_typed_flags(encoding: Any) -> None:
    host = plasmid.Host("a", encoding=encoding)
    host.shared.update({"json": '"dark"', "plain": "dark", "on": "true", "number": 3})
    provider = Provider(host, "")
    texts = [
        provider.resolve_string_details(name, "").value for name in ("json", "plain", "number")
    ]
    assert texts == ["dark", "dark", "3"]
    assert provider.resolve_boolean_details("on", False).value is True
    assert provider.resolve_integer_details("number", 0).value == 3
    default: Any = None
    details = provider.resolve_float_details("plain", default)
    assert (details.value, details.error_code) == (default, ErrorCode.TYPE_MISMATCH)


@pytest.mark.parametrize("value", [True, 10, 0.5, [1], {"b": 1}])
def test_with_the_json_encoding_a_flag_of_another_type_is_no_string(value: object) -> None:
    host = plasmid.Host("a", encoding="json")
    host.shared["flag"] = value
    details = Provider(host, "").resolve_string_details("flag", "default")
    assert (details.value, details.error_code) == ("default", ErrorCode.TYPE_MISMATCH)


@pytest.mark.parametrize("encoding", ["utf8", "bytes", "json"])
@pytest.mark.parametrize(("old", "new"), [(1, True), ({"b": 1}, {"b": True}), ([[0]], [[False]])])
def test_a_change_of_a_type_emits_an_event(
    encoding: Any, old: object, new: object, monkeypatch: pytest.MonkeyPatch
) -> None:
    host, events = plasmid.Host("a", encoding=encoding), queue.Queue[Any]()
    encode: Any = copy.copy if encoding == "json" else json.dumps
    host.shared["flag"] = encode(old)
    provider = Provider(host, "")
    monkeypatch.setattr(provider, "emit", lambda _event, details: events.put(details))
    provider.initialize(EvaluationContext())
    host.shared["flag"] = encode(new)
    # Without an event for the flag, the first event would be about this key alone.
    host.shared["later"] = encode(1)
    assert "flag" in events.get(timeout=TIMEOUT).flags_changed
    provider.shutdown()


def test_the_provider_checks_the_type_of_each_flag() -> None:
    host = plasmid.Host("a", encoding="json")
    provider = Provider(host, "f/")
    host.shared.update({"f/on": True, "f/one": 1, "f/text": "x", "f/list": [1]})
    assert provider.resolve_string_details("text", "").value == "x"
    assert provider.resolve_object_details("list", {}).value == [1]
    assert repr(provider.resolve_float_details("one", 0.5).value) == "1.0"
    for name, code in ("on", "TYPE_MISMATCH"), ("absent", "FLAG_NOT_FOUND"):
        details = provider.resolve_integer_details(name, 7)
        assert (details.value, details.error_code and details.error_code.name) == (7, code)
