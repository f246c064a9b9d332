"""The Python tests of a release pass with today's package, whose interface is no smaller."""

import re
import runpy
import sys

import descriptions
import left_out
import pytest
import python_api
import races
from commands import CACHE, ROOT, run
from released_tests import run_python
from releases import FULL_RELEASES, OLDEST, SUITE_RELEASES, own_tests

import plasmid

each_release = pytest.mark.parametrize("release", FULL_RELEASES, ids=str)

PACKAGE = "python/python/plasmid"

# A command of a transcript that prints the sizes of messages, and its output.
SIZES = re.compile(
    r"^([^#>\n]*\b(?:exchange|initiate|receive|transmit|pump|pull|join|room_needed|snapshot)\b.*\n)"
    r"((?:> .*\n)+)",
    re.MULTILINE,
)

# The wrong results in released transcripts, each with the right one.
CORRECTED = {
    # The host waited eight rounds for the rest of a value that its sender had replaced.
    "fragments.txt": [("r get_from w v\n> none\n", "r get_from w v\n> b\\*700\n")],
    # The host spent all its rounds on a value that it had refused already.
    "fragments_limit.txt": [("> p1 0\n> t 0\n", "> p1 0\n> p2 0\n> t 0\n")],
    # `again` was not set, although the host lacked updates.
    "sketches_too_small.txt": [
        (f"> {sizes}\n", f"> {sizes} again\n")
        for sizes in ("173 668 0", "508 1948 173 91", "173 448 183 284")
    ],
}


@each_release
def test_names_and_signatures_remain(release):
    old = descriptions.of(release, "python")
    assert old["plasmid.Host.set"]
    assert old["plasmid.aio.pull"]
    breaks = python_api.breaks(old, python_api.of_modules())
    assert not breaks, "\n".join(breaks)


@each_release
def test_the_stubs_allow_every_old_call(release):
    old = python_api.of_stubs(release.source / PACKAGE)
    assert "value_bytes" in [name for name, _, _ in old["Host.__new__"][0]]
    breaks = python_api.breaks(old, python_api.of_stubs(ROOT / PACKAGE))
    assert not breaks, "\n".join(breaks)


@each_release
def test_the_extension_knows_every_old_keyword(release, cluster):
    """The extension parses options itself, and some of its signatures are only documentation."""

    def outcome(call, keyword):
        try:
            call(**{keyword: object()})
        except (TypeError, ValueError) as error:
            return re.sub(rf"(?<=['\"`]){keyword}\b", "", str(error).partition(". Did you mean")[0])
        return "accepted"

    host = plasmid.Host("a")
    with plasmid.Node(cluster, listen="") as node:
        objects = [host, node, host.shared, host.batch(), host.create_stream(), host.exchange()]
        calls = {
            f"{type(one).__name__}.{name}": getattr(one, name)
            for one in objects
            for name in dir(one)
            if callable(getattr(type(one), name, None))
        }
        calls["Host.__new__"] = lambda **options: plasmid.Host("a", **options)
        calls["Host.restore"] = lambda **options: plasmid.Host.restore(host.snapshot(), **options)
        calls["Node.__new__"] = lambda **options: plasmid.Node(cluster, **options).close()
        keywords = {
            (path, name)
            for path, overloads in python_api.of_stubs(release.source / PACKAGE).items()
            for signature in overloads
            for name, kind, _ in signature
            if path in calls and kind in python_api.NAMED and name not in ("self", "cls")
            if not path.endswith("__class_getitem__")
        }
        assert ("Node.__new__", "relaxed") in keywords
        # A keyword is unknown if it has the same effect as one that never existed.
        unknown = [
            f"{path}: the argument `{name}` is unknown"
            for path, name in sorted(keywords)
            if outcome(calls[path], name) == outcome(calls[path], "unheard_of")
        ]
    assert not unknown, "\n".join(unknown)


@each_release
def test_typed_programs_still_pass_mypy(release):
    programs = ["python/tests/typed_usage.py", "examples"]
    flags = [
        "--config-file=",
        "--strict",
        "--no-warn-unused-ignores",
        f"--cache-dir={CACHE / 'mypy'}",
    ]
    path = {"MYPYPATH": str(ROOT / "python/python")}
    run(sys.executable, "-m", "mypy", *flags, *programs, cwd=release.source, env=path)


@pytest.mark.parametrize("release", SUITE_RELEASES, ids=str)
def test_the_tests_pass(release):
    entries = left_out.PYTHON | races.PYTHON.get(release, {})
    if release == OLDEST:
        entries |= left_out.PYTHON_IN_OLDEST
    flags = [f"--deselect=python/tests/{entry}" for entry in entries]
    paths = own_tests(release, "python/tests/test_*.py")
    files = [f"python/tests/{path.name}" for path in paths if path.name not in left_out.PYTHON]
    run_python(release, *flags, *files)


@pytest.mark.parametrize("release", SUITE_RELEASES, ids=str)
def test_transcripts_differ_only_in_the_sizes_of_messages(release, tmp_path_factory, monkeypatch):
    def without_sizes(transcript):
        return SIZES.sub(lambda found: found[1] + re.sub(r"[1-9]\d*", "N", found[2]), transcript)

    # Later releases have no interpreter in Python, so they use the last one.
    so_far = FULL_RELEASES[: FULL_RELEASES.index(release) + 1]
    interpreters = [one.source / "python/tests/transcript.py" for one in so_far]
    *_, interpreter = (path for path in interpreters if path.exists())
    monkeypatch.syspath_prepend(interpreter.parent)
    play = runpy.run_path(str(interpreter))["run"]
    paths = sorted(release.mixed.glob("tests/transcripts/*.txt"))
    paths = [path for path in paths if path.name not in left_out.TRANSCRIPTS]
    assert paths
    for path in paths:
        script = path.read_text()
        for wrong, right in CORRECTED.get(path.name, []):
            script = script.replace(wrong, right)
        printed = play(script, tmp_path_factory.mktemp("transcript"), durable=False)
        assert without_sizes(printed) == without_sizes(script), path.name


def test_only_existing_tests_are_left_out():
    for entry in left_out.PYTHON | left_out.PYTHON_IN_OLDEST:
        name, _, test = entry.partition("::")
        definition = f"def {test.partition('[')[0]}(" if test else ""
        paths = [release.source / "python/tests" / name for release in SUITE_RELEASES]
        assert any(path.exists() and definition in path.read_text() for path in paths), entry
