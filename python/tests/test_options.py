"""The options of the crate's table as keyword arguments, and as environment variables."""

import re
from pathlib import Path

import pytest
from common import TIMEOUT, exchange

import plasmid
from plasmid._native import _option_types


@pytest.mark.parametrize("name", ["Host", "Node"])
def test_every_option_checks_its_type_and_is_documented(name: str, cluster: str) -> None:
    make = getattr(plasmid, name)
    documentation = f"{plasmid.Host.__doc__}{make.__doc__}"
    options = [option for option, _ in _option_types(name) if option != "cluster"]
    assert {"secrets_file", "value_bytes"} < set(options)
    for option in options:
        assert f"\n- `{option}`: " in documentation
        with pytest.raises(TypeError) as caught:
            make(cluster, **{option: object()})
        assert caught.value.__notes__ == [f"while processing '{option}'"]


def test_the_documentation_has_defaults_that_python_accepts() -> None:
    text = re.sub(r"\s+", " ", f"{plasmid.Host.__doc__}{plasmid.Node.__doc__}")
    assert "0 means never. Default: 0. For a node: 3600000 (1h)." in text
    assert "- `history`: Keep and send replaced values too. Default: False." in text
    assert 'Default: "depth".' in text


def test_secrets_can_come_from_a_file(tmp_path: Path) -> None:
    secret, path = plasmid.new_secret(), tmp_path / "secrets"
    with pytest.raises(ValueError, match=re.escape(str(path))):
        plasmid.Host("a", secrets_file=path)
    path.write_text(f"{secret}\n")
    a, b = plasmid.Host("a", secrets_file=path), plasmid.Host("b", secrets=[secret])
    b["k"] = "v"
    exchange(a, b)
    assert a.get("k", participant="b") == "v"


def test_variables_override_the_arguments_unless_they_are_empty(
    cluster: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PLASMID_CLUSTER", cluster)
    monkeypatch.setenv("PLASMID_VALUE_BYTES", "1KiB")
    monkeypatch.setenv("PLASMID_PATH", str(tmp_path / "state"))
    monkeypatch.setenv("PLASMID_HISTORY", "on")
    monkeypatch.setenv("PLASMID_ID", "")
    with plasmid.Node.from_env("other", id="a", value_bytes=1, encoding="json") as node:
        assert (node.id, node.report()["cluster"]) == ("a", cluster)
        assert node.host.state == plasmid.DurableState(tmp_path / "state", history=True)
        with pytest.raises(plasmid.LimitError, match="the limit is 1024"):
            node["k"] = [0] * 1024


def test_a_node_finds_its_cluster_through_the_environment(
    cluster: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    secret = plasmid.new_secret()
    with plasmid.Node(cluster, listen="127.0.0.1:0", secrets=[secret]) as seed:
        seed.shared["sale"] = "on"
        monkeypatch.setenv("PLASMID_SEEDS", f"{seed.address},")
        monkeypatch.setenv("PLASMID_SECRETS", secret)
        with plasmid.Node.from_env(cluster) as node:
            assert node.wait_ready(TIMEOUT)
            assert node.shared["sale"] == "on"


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("PLASMID_EVICT_AFTER_MS", "soon"),
        ("PLASMID_SECRETS", "short"),
        ("PLASMID_SECRETS_FILE", "missing"),
        ("PLASMID_DATADIR", "data"),
    ],
)
def test_only_from_env_refuses_an_invalid_variable(
    cluster: str, monkeypatch: pytest.MonkeyPatch, name: str, value: str
) -> None:
    monkeypatch.setenv(name, value)
    with pytest.raises(ValueError, match=name):
        plasmid.Node.from_env(cluster)
    plasmid.Node(cluster).close()
