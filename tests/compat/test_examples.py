"""The examples in the release's docs work with today's packages. mixed.py sets them up."""

import functools
import re
import shutil
import sys
import threading
from contextlib import contextmanager
from subprocess import PIPE, STDOUT, Popen

import pytest
from commands import CACHE, ROOT, run
from mixed import CLUSTER, EXAMPLES, PREFIX, TREE
from nodes import SECRET, TIMEOUT
from releases import BUILT, CARGO_SETTINGS, RELEASE

import plasmid

# The examples that an upgrade step breaks, each with the words of that step in CHANGELOG.md.
BROKEN: dict[str, str] = {"guide/own_keys.py": "Write booleans with the encoding"}

AGREEMENT = "a knows that b's shape is round\nb knows that a's color is red\n"

# The examples that end by themselves, and a text that each prints. The guide's have assertions.
ENDING = {
    **{f"guide/{path.name}": "" for path in EXAMPLES.glob("guide/*.py")},
    **{f"two_hosts.{language}": AGREEMENT for language in ["c", "cpp", "mjs", "py", "rs"]},
    "hello.c": "b knows that a's load is 17",
    "hello.py": "b sees {'a': '17'} {'sale': 'on'}",
    "hello_udp.py": "{'9001': '17'}",
    "c/totals.c": "visits: 1",
}

# The examples that need the node of the fixture `peer`, and a text that each prints.
JOINING = {
    **{f"member.{language}": "sale is on" for language in ["c", "cpp", "mjs", "py", "rs"]},
    "member.go": '"sale" is "on"',
    "shortest.py": "10.0.0.7:80",
    "tokio.rs": "sale is on",
    "c/libuv.c": "routes: 10.0.0.7:80",
    "c/poll.c": "a note",
    "c/routes.c": "route peer to 10.0.0.7:80",
    "cpp/event_loop.cpp": "confirmed",
    "cpp/flags.cpp": "flags/sale is on",
    "embed/Member.java": "sale is on",
    "embed/member.lua": "sale is on",
    "embed/member.rb": "sale is on",
    "guide/machines.py": "peer",
    "guide/pod.py": "The sale is on",
}

ARGUMENTS = {"hello_udp.py": ["9001"]}
INTERPRETERS = {
    "py": [sys.executable, "-u"],
    "mjs": ["node"],
    "java": ["java", "-XX:TieredStopAtLevel=1", "-cp", "/usr/share/java/jna.jar"],
    "lua": ["luajit"],
    "rb": ["ruby"],
}
# These are the settings of `make demo`, so that Go has most of the compiled packages in its cache.
GO_SETTINGS = {
    "CGO_ENABLED": "1",
    "CC": "cc",
    "GOTOOLCHAIN": "local",
    "GOWORK": "off",
    "CGO_LDFLAGS": str(ROOT / "target/debug/libplasmid_ffi.a"),
}


def each(names):
    """Parametrize a test. An example in BROKEN must fail."""

    def marks(name):
        return [pytest.mark.xfail(reason=BROKEN[name], strict=True)] if name in BROKEN else []

    parameters = [pytest.param(name, marks=marks(name)) for name in sorted(names)]
    assert parameters, "Has prepare.py run?"
    return pytest.mark.parametrize("name", parameters)


def named(pattern):
    return {str(path.relative_to(EXAMPLES)) for path in EXAMPLES.glob(pattern)}


def need(tool):
    if not shutil.which(tool):
        pytest.skip(f"{tool} is not installed")


@pytest.fixture(autouse=True)
def use_todays_library(monkeypatch, tmp_path):
    monkeypatch.setenv("LD_LIBRARY_PATH", str(PREFIX / "lib"))
    monkeypatch.setenv("PKG_CONFIG_PATH", str(PREFIX / "lib/pkgconfig"))
    monkeypatch.setenv("PLASMID_CLUSTER", CLUSTER)
    monkeypatch.chdir(tmp_path)


@pytest.fixture
def peer(monkeypatch):
    with plasmid.Node(CLUSTER, "peer") as node:
        node["address"] = "10.0.0.7:80"
        node.shared.update({"sale": "on", "flags/sale": "on", "note": "a note\n"})
        monkeypatch.setenv("PLASMID_SEEDS", node.address)
        yield node


@functools.cache
def compile_c(name, include=PREFIX / "include", lib=PREFIX / "lib"):
    """Build a program without a run path, so that LD_LIBRARY_PATH chooses its library."""
    compiler = ["gcc", "-std=c11"] if name.endswith(".c") else ["g++", "-std=c++20"]
    flags = ["-pthread", "-Wall", "-Wextra", "-Wpedantic", "-Werror", f"-I{include}", f"-L{lib}"]
    libraries = ["-lplasmid", "-luv"] if "libuv" in name else ["-lplasmid"]
    program = TREE / "build" / re.sub(r"\W", "_", f"{lib.parent.name} {name}")
    run(*compiler, *flags, EXAMPLES / name, *libraries, "-o", program)
    return program


def compile_rust(name):
    target = {"demo/process.rs": "demo_process"}.get(name, name.removesuffix(".rs"))
    kind, directory = ("--example", BUILT / "examples") if target == "tokio" else ("--bin", BUILT)
    run("cargo", "build", kind, target, cwd=TREE, env=CARGO_SETTINGS)
    return directory / target


def compile_go(name):
    need("go")
    program = TREE / "build" / re.sub(r"\W", "_", name)
    flags = ["-tags", "plasmid_static", "-ldflags=-s", "-o", program]
    run("go", "build", *flags, EXAMPLES / name, cwd=TREE / "go", env=GO_SETTINGS)
    return program


COMPILERS = {"c": compile_c, "cpp": compile_c, "rs": compile_rust, "go": compile_go}


def command(name):
    """Return the words that start an example."""
    language = name.rpartition(".")[2]
    if language in COMPILERS:
        return [COMPILERS[language](name)]
    need(INTERPRETERS[language][0])
    return [*INTERPRETERS[language], EXAMPLES / name, *ARGUMENTS.get(name, [])]


@contextmanager
def started(words):
    """Run a program until the end of the block, or until the timeout."""
    with Popen(words, stdin=PIPE, stdout=PIPE, stderr=STDOUT, text=True) as process:
        timer = threading.Timer(TIMEOUT, process.kill)
        timer.start()
        try:
            yield process
        finally:
            timer.cancel()
            process.kill()


def check_prints(words, text):
    printed = ""
    with started(words) as process:
        while text not in printed and (line := process.stdout.readline()):
            printed += line
    assert text in printed


@each(ENDING.keys() - JOINING.keys())
def test_an_example_runs_to_its_end(name, tmp_path):
    assert ENDING[name] in run(*command(name), cwd=tmp_path)


@each(JOINING)
def test_an_example_joins_a_node(name, peer):
    check_prints(command(name), JOINING[name])


@each(name for name in JOINING if name.endswith((".c", ".cpp")))
def test_a_binary_of_the_release_loads_todays_library(name, peer):
    program = compile_c(name, RELEASE.source / "include", RELEASE.lib)
    assert f"=> {PREFIX}/lib/" in run("ldd", program)
    check_prints([program], JOINING[name])


@each(named("**/*.c") | named("**/*.cpp"))
def test_an_example_in_c_builds_without_a_warning(name):
    assert f"=> {PREFIX}/lib/" in run("ldd", compile_c(name))


PYTHON_PAGE = (RELEASE.source / "python/README.md").read_text()
PYTHON_BLOCKS = {
    f"python/README.md, block {number}": code
    for number, code in enumerate(re.findall(r"(?s)```python\n(.*?)```", PYTHON_PAGE), 1)
}


@each(PYTHON_BLOCKS)
def test_a_block_of_the_page_for_python_runs(name, tmp_path):
    code = PYTHON_BLOCKS[name].replace("shop", CLUSTER).replace("10.0.0.7", "127.0.0.1")
    run(sys.executable, "-c", code, cwd=tmp_path, env={"SECRET": SECRET})


def test_the_examples_in_python_pass_mypy():
    flags = ["--config-file=", "--strict", f"--cache-dir={CACHE / 'mypy'}"]
    flags += [f"--exclude=examples/{name}" for name in BROKEN]
    settings = {"MYPYPATH": str(ROOT / "python/python")}
    assert "Success" in run(
        sys.executable, "-m", "mypy", *flags, "examples", cwd=TREE, env=settings
    )


@each(["demo/run.py"])
def test_the_demo_runs(name):
    programs = TREE / "target/examples"
    programs.mkdir(parents=True, exist_ok=True)
    for language, build in COMPILERS.items():
        shutil.copy(build(f"demo/process.{language}"), programs / f"process_{language}")
    need("node")
    assert "All are in sync" in run(*command(name), "--plain", "--pause", "0")


@pytest.mark.parametrize("page", ["README.md", "docs/c.md", "docs/own-transport.md"])
def test_the_line_for_pkg_config_builds_a_program(page, tmp_path, monkeypatch):
    need("pkg-config")
    monkeypatch.delenv("LD_LIBRARY_PATH")
    (tmp_path / "examples").symlink_to(EXAMPLES)
    (tmp_path / "target").mkdir()
    line = re.search(r"(?m)^cc .* -o (\S+) .*pkg-config.*", (RELEASE.source / page).read_text())
    run("sh", "-c", line[0], cwd=tmp_path)
    assert f"=> {PREFIX}/lib/" in run("ldd", tmp_path / line[1])


def test_the_project_for_cmake_builds(peer, tmp_path):
    need("cmake")
    run("cmake", "-S", EXAMPLES / "cpp", "-B", tmp_path, f"-DCMAKE_PREFIX_PATH={PREFIX}")
    run("cmake", "--build", tmp_path)
    check_prints([tmp_path / "flags"], JOINING["cpp/flags.cpp"])


def test_the_project_for_meson_builds(tmp_path):
    need("meson")
    run("meson", "setup", tmp_path, EXAMPLES / "c")
    run("ninja", cwd=tmp_path)
    assert ENDING["c/totals.c"] in run(tmp_path / "totals")


def test_each_broken_example_has_its_upgrade_step():
    changelog = (ROOT / "CHANGELOG.md").read_text()
    assert [name for name, step in BROKEN.items() if step not in changelog] == []
    assert BROKEN.keys() <= named("**/*.*") | PYTHON_BLOCKS.keys()
