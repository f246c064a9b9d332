"""The package as a whole: its version, its documentation and its examples."""

import importlib.metadata
import inspect
import modulefinder
import os
import pydoc
import re
import subprocess
import sys
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from socket import SOCK_DGRAM, socket
from typing import Any

import pytest
from common import ROOT, TIMEOUT, Program, run_python, wait_until

import plasmid
import plasmid.aio


def python(*arguments: str) -> str:
    return run_python("-W", "error", *arguments).stdout


def pip_install(*arguments: str) -> str:
    # pip runs maturin, which is beside the interpreter.
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    options = ["--no-deps", "--no-build-isolation", "--no-input", *arguments]
    return run_python("-m", "pip", "install", *options, env=os.environ | {"PATH": path}).stdout


def test_the_package_has_the_version_of_the_repository() -> None:
    workspace = tomllib.loads((ROOT / "Cargo.toml").read_text())
    assert plasmid.__version__ == workspace["workspace"]["package"]["version"]


def test_pip_finds_the_package_in_the_root_of_the_repository() -> None:
    installed = pip_install("--dry-run", "--force-reinstall", str(ROOT))
    assert f"Would install plasmid-{plasmid.__version__}" in installed


def test_the_package_contains_the_licences_of_its_parts() -> None:
    files = importlib.metadata.files("plasmid") or []
    texts = "".join(file.read_text() for file in files if "licenses" in file.parts)
    assert "MIT License" in texts
    assert "For Zstandard software" in texts


def test_the_shortest_example_runs() -> None:
    lines = python(str(ROOT / "examples" / "two_hosts.py")).splitlines()
    assert lines == ["a knows that b's shape is round", "b knows that a's color is red"]


def test_the_example_prints_what_the_page_shows(
    cluster: str, capsys: pytest.CaptureFixture[str]
) -> None:
    exec((ROOT / "examples/hello.py").read_text().replace('"guide"', repr(cluster)), {})
    printed = capsys.readouterr().out.strip()
    assert f"examples/hello.py   # prints: {printed}\n" in (ROOT / "README.md").read_text()


def test_the_gossipers_print_what_the_page_shows() -> None:
    (shown,) = re.findall("# each prints: (.*)", (ROOT / "README.md").read_text())
    code = (ROOT / "examples/hello_udp.py").read_text()

    def both_print_it() -> bool:
        with socket(type=SOCK_DGRAM) as one, socket(type=SOCK_DGRAM) as other:
            one.bind(("127.0.0.1", 0))
            other.bind(("127.0.0.1", 0))
            seed, port = sorted(str(udp.getsockname()[1]) for udp in (one, other))
        ports = {"9001": seed, "9002": port}
        expected = re.sub("900[12]", lambda found: ports[found[0]], shown)
        ip, address = "127.0.0.1", f"127.0.0.1:{seed}"
        with Program(code, ip, seed, address) as first, Program(code, ip, port, address) as second:
            return first.read_line() == second.read_line() == expected

    # On a busy machine, one program can end before the other has started.
    wait_until(both_print_it)


@pytest.mark.parametrize("line", ["hello_udp.py 0.0.0.0 0", "udp.py 0.0.0.0:0"])
@pytest.mark.parametrize("secrets", ["", " ,"])
def test_a_gossiper_beyond_loopback_needs_a_secret(line: str, secrets: str) -> None:
    name, *address = line.split()
    command = [sys.executable, str(ROOT / "examples" / name), *address, "127.0.0.1:9"]
    env = os.environ | {"PLASMID_SECRETS": secrets}
    result = subprocess.run(command, env=env, capture_output=True, text=True, timeout=TIMEOUT)
    assert result.returncode == 1
    assert "secret" in result.stderr.lower()


def test_the_readme_runs(cluster: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("SECRET", plasmid.new_secret())
    page = (ROOT / "python" / "README.md").read_text()
    examples = re.findall(r"```python\n(.*?)```", page, re.DOTALL)
    assert examples
    for example in examples:
        # Keep the examples in a private cluster on this machine.
        example = example.replace("shop", cluster).replace("10.0.0.7", "127.0.0.1")
        exec(compile(example, "README.md", "exec"), {})


def test_the_readme_follows_changes(cluster: str, tmp_path: Path) -> None:
    readme = (ROOT / "python" / "README.md").read_text()
    (example,) = re.findall(r"```python\n([^`]*?def follow.*?)```", readme, re.DOTALL)
    names: dict[str, Any] = {}
    exec(compile(example, "README.md", "exec"), names)
    path = tmp_path / "state"
    with ThreadPoolExecutor() as threads, plasmid.Node(cluster, "a", path=path) as node:
        node["shard 1"] = "v"
        following = threads.submit(names["follow"], node)
        node["shard 2"] = "v"
    assert following.result() == {("a", "shard 1"): "v", ("a", "shard 2"): "v"}


def test_the_first_docstring_runs(cluster: str) -> None:
    assert plasmid.__doc__ is not None
    lines = plasmid.__doc__.replace("shop", cluster).splitlines()
    example = "\n".join(
        line.strip("\n")[4:] for line in lines if line.startswith("    ") or not line
    )
    assert "assert" in example
    exec(compile(example, "plasmid", "exec"), {})


def test_asyncio_is_loaded_only_when_it_is_used() -> None:
    code = "import sys, plasmid; print('asyncio' in sys.modules); print(plasmid.aio.Traffic)"
    assert python("-c", code) == "False\n<class 'plasmid.aio._connection.Traffic'>\n"


def test_a_tool_that_freezes_programs_finds_all_that_the_extension_imports() -> None:
    source = "".join(path.read_text("utf-8") for path in ROOT.glob("python/src/**/*.rs"))
    imported = set(re.findall(r'import\((?:[\w.()]+, )?"([\w.]+)"', source))
    finder = modulefinder.ModuleFinder([str(ROOT / "python/python")])
    finder.import_hook("plasmid")
    # The finder lists the standard library as missing. An import brings its package along.
    named = {*finder.modules, *finder.badmodules}
    assert {"plasmid._log", "json"} < imported <= named | {name.split(".")[0] for name in named}


def test_completion_shows_the_public_names() -> None:
    names = python("-c", "import plasmid; print(*dir(plasmid))").split()
    assert {"Node", "Host", "StoreError", "aio", "errors", "__version__"} <= set(names)
    assert all(hasattr(plasmid, name) for name in names)
    assert [name for name in names if name.startswith("_")] == ["__version__"]


def test_help_starts_with_the_node() -> None:
    text = pydoc.plain(pydoc.render_doc(plasmid))
    assert re.findall(r"^    class (\w+)", text, re.MULTILINE) == ["Node"]
    assert len(text.splitlines()) < 250


def test_a_missing_name_raises_an_attribute_error() -> None:
    with pytest.raises(AttributeError, match="module 'plasmid' has no attribute 'absent'"):
        _ = plasmid.absent  # type: ignore[attr-defined]


@pytest.mark.parametrize("module", [plasmid, plasmid.aio])
def test_everything_public_is_documented(module: object) -> None:
    for name in dir(module):
        # `Change` is a union of classes, and each of them has its documentation.
        if name.startswith("_") or name == "Change":
            continue
        thing = getattr(module, name)
        assert thing.__doc__, name
        if inspect.isclass(thing):
            for member, value in vars(thing).items():
                if not member.startswith("_") and (
                    callable(value) or inspect.isdatadescriptor(value)
                ):
                    assert inspect.getdoc(value), f"{name}.{member}"


def test_help_shows_signatures() -> None:
    assert str(inspect.signature(plasmid.Host.get)) == (
        "(self, /, key, default=None, *, participant=None)"
    )
    assert "text=True" in str(inspect.signature(plasmid.Host))
