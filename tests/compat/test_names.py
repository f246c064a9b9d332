"""Each name that the release's docs show still exists, and the C interface keeps its layout."""

import re
import runpy
from pathlib import Path

import c_abi
import pytest
from commands import ROOT, run
from mixed import PREFIX
from releases import RELEASE

PAGES = ["README.md", "SECURITY.md", "*/README.md", "docs/*.md", "docs/reference/*.md"]
# These pages are not for the users of the release.
OTHER_PAGES = ["docs/reference/upgrading.md", "tests/README.md", "benches/README.md"]

# The files that define the public names of each language.
SOURCES = {
    "Rust": [
        "*/src/lib.rs",
        "*/src/error.rs",
        "core/src/config.rs",
        "plasmid/src/options/table.rs",
    ],
    "C": ["include/plasmid.h"],
    "C++": ["include/plasmid.hpp"],
    "Go": ["go/*.go"],
    "Python": ["python/python/plasmid/**/*.py*"],
    "JavaScript": ["js/lib/*.js"],
}

# The words that a language has lost, and that the docs show only with another meaning.
NAMESAKES = {
    "Rust": {"Options"},
    "C++": {"gc_version", "message_bytes", "now_ms"},
}


def operations(root: Path, language: str) -> set[str]:
    """Return the names in the column of a language, from all tables of the page on operations."""
    page = (root / "docs/reference/operations.md").read_text()
    names = set()
    for table in re.findall(r"(?m)(?:^\|.*\n)+", page.partition("\n## ")[2]):
        head, _, *rows = (row.split("|") for row in table.splitlines())
        column = head.index(f" {language} ")
        names |= {name for row in rows for name in re.findall(r"`(.*?)`", row[column])}
    return names


@pytest.mark.parametrize("language", SOURCES)
def test_each_operation_remains(language, monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "python/tests")
    interfaces = runpy.run_path(str(ROOT / "python/tests/interfaces.py"))
    old = operations(RELEASE.source, language)
    assert len(old) > 50
    assert old - set(interfaces[language.lower().replace("++", "pp")]()) == set()


def shown_words() -> set[str]:
    """Return the words that the release's docs show as code."""
    pages = {path for pattern in PAGES for path in RELEASE.source.glob(pattern)}
    pages -= {RELEASE.source / name for name in OTHER_PAGES}
    code = [re.findall(r"(?s)```.*?```|`[^`\n]+`", page.read_text()) for page in pages]
    return {word for spans in code for span in spans for word in re.findall(r"\w+", span)}


def public_words(root: Path, language: str) -> set[str]:
    """Return the words that look like names of types, constants, options and functions."""
    paths = [path for pattern in SOURCES[language] for path in root.glob(pattern)]
    private = re.compile(r"test|pyc$|deprecated")
    paths = [path for path in paths if not private.search(str(path.relative_to(root)))]
    code = re.sub(r"(?ms)^\s*(//.*?$|/\*.*?\*/|# .*?$)", "", "".join(map(Path.read_text, paths)))
    return set(re.findall(r"\b(?:\w+_\w+|\w*[A-Z]\w*)\b", code))


@pytest.mark.parametrize("language", SOURCES)
def test_each_other_name_in_the_docs_remains_in_the_source(language):
    """This covers the types, errors, constants and options, which are no operations."""
    old = shown_words() & public_words(RELEASE.source, language)
    assert len(old) > 50
    assert old - public_words(ROOT, language) == NAMESAKES.get(language, set())


def test_the_c_interface_keeps_its_prototypes_constants_and_layouts(tmp_path):
    header = (RELEASE.source / "include/plasmid.h").read_text()
    # The docs of 0.1.5 show no name of its header's last section.
    code = re.sub(r"(?s)/\*.*?\*/", "", header.partition("---- Deprecated names")[0])
    documented = set(re.findall(r"\w+", code))
    old = c_abi.describe(RELEASE.source / "include", tmp_path)
    new = c_abi.describe(ROOT / "include", tmp_path)
    kept = {
        name
        for name in old
        if re.search(r"(?i)plasmid_\w+", name)[0] in documented and "PLASMID_VERSION_" not in name
    }
    assert {"plasmid_host_set", "plasmid_status", "size of plasmid_slice", "PLASMID_OK"} <= kept
    assert {name: new.get(name) for name in kept} == {name: old[name] for name in kept}

    def symbols(lib):
        return set(run("nm", "-Dj", "--defined-only", lib / "libplasmid.so.0.1").split())

    assert (symbols(RELEASE.lib) & documented) - symbols(PREFIX / "lib") == set()
