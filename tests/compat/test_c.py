"""The C and C++ programs of a release work with today's library, and the ABI is the same."""

import re
from subprocess import PIPE, Popen

import c_abi
import descriptions
import left_out
import pytest
from c_programs import compile_program, todays_lib
from commands import ROOT, CommandError, run
from releases import FULL_RELEASES, SUITE_RELEASES, own_tests

each_release = pytest.mark.parametrize("release", FULL_RELEASES, ids=str)
each_suite = pytest.mark.parametrize("release", SUITE_RELEASES, ids=str)

TEST_PROGRAMS = [
    pytest.param(release, f"tests/c/{path.name}", id=f"{release}-{path.name}")
    for release in SUITE_RELEASES
    for path in own_tests(release, "tests/c/*.c*")
    if "int main(" in path.read_text() and path.name not in left_out.C
]


@pytest.fixture(autouse=True)
def load_todays_library(monkeypatch):
    monkeypatch.setenv("LD_LIBRARY_PATH", str(todays_lib("c")))


@pytest.fixture(params=["as released", "compiled again"])
def build(request, release, tmp_path_factory):
    """Return a function that provides a program of the release.

    "As released" means with the release's own headers and library. Such a program is cached.
    """

    def build(name):
        source = release.source / name
        if request.param == "compiled again" or name in left_out.C_ONLY_COMPILED_AGAIN:
            program = tmp_path_factory.mktemp("build") / "program"
            return compile_program(source, ROOT / "include", todays_lib("c"), program)
        program = release.home / "programs" / re.sub(r"\W", "_", name)
        if not program.exists():
            program.parent.mkdir(exist_ok=True)
            compile_program(source, release.source / "include", release.lib, program)
        return program

    return build


@each_release
def test_the_abi_is_unchanged(release, tmp_path):
    old = c_abi.describe(release.source / "include", tmp_path)
    new = c_abi.describe(ROOT / "include", tmp_path)
    assert {"plasmid_host_set", "plasmid_status", "size of plasmid_slice", "PLASMID_OK"} <= set(old)
    breaks = [
        f"{name}: was {description}, is {new.get(name, 'missing')}"
        for name, description in old.items()
        if new.get(name) != description and not name.startswith(left_out.VERSION_CONSTANTS)
    ]
    assert not breaks, "\n".join(breaks)


@each_release
def test_the_library_keeps_its_soname_and_its_symbols(release):
    old = descriptions.of(release, "c")
    assert {"libplasmid.so.0.1", "plasmid_host_set"} <= old
    assert old - c_abi.names(todays_lib("c")) == set()


@each_suite
def test_programs_load_todays_library(build):
    assert f"=> {todays_lib('c')}/" in run("ldd", build("examples/two_hosts.c"))


@pytest.mark.parametrize(("release", "name"), TEST_PROGRAMS)
def test_program(build, name, tmp_path_factory):
    program = build(name)
    first, second = (tmp_path_factory.mktemp("run") for _ in range(2))
    try:
        run(program, first, cwd=first)
    except CommandError as error:
        if not any(f"/{check}" in str(error) for check in left_out.C_BY_CHANCE):
            raise
        run(program, second, cwd=second)


@each_suite
@pytest.mark.parametrize("name", ["two_hosts.c", "two_hosts.cpp"])
def test_two_hosts_agree(build, name):
    printed = run(build(f"examples/{name}"))
    assert printed == "a knows that b's shape is round\nb knows that a's color is red\n"


@each_suite
@pytest.mark.parametrize("name", ["member.c", "member.cpp"])
def test_a_member_prints_its_writes(build, name, cluster):
    with Popen([build(f"examples/{name}"), cluster, "on"], stdout=PIPE, text=True) as member:
        try:
            writes = {member.stdout.readline().partition(": ")[2] for _ in range(2)}
        finally:
            member.kill()
    assert writes == {"load is 17\n", "sale is on\n"}


def test_only_existing_programs_are_left_out():
    for name in left_out.C:
        assert any((release.source / "tests/c" / name).exists() for release in SUITE_RELEASES), name
