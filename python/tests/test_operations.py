"""docs/reference/operations.md lists exactly the operations that the six languages have."""

import re

import interfaces
import pytest
from common import ROOT

LANGUAGES = {
    "Rust": interfaces.rust,
    "C": interfaces.c,
    "C++": interfaces.cpp,
    "Go": interfaces.go,
    "Python": interfaces.python,
    "JavaScript": interfaces.javascript,
}

# The public names that need no row, as patterns by reason.
EXEMPT = {
    "Rust": {
        "options": r"(NodeBuilder|Settings|OptionInfo|GossiperConfig|Quorum|Secret)::.*",
        "the option of a file": r"(DurableState|FileDisk)::.*",
        "results and errors": r"(Change|Changes|WatchItem|Message|Place|Error|ErrorKind)::.*",
        "fields": r".*::(name|buffered|peer)|Participant::id|Gossiper::host",
        "a batch as a collection": r"Batch::(len|is_empty|clear)",
        "the lower layer": r"core::Host::.*|Host::(view|read|change)|new_process|was_forked",
        "its state": r"View::(now|count|held_count)|Participant::(card|library_version)",
        "steps of a round or a wait": r"(Answer|WaitSeen)::.*",
    },
    "C": {
        "options": r"config_.*",
        "errors": r".*_error|error_text|error_limit|perror|status_name",
        "iterating and freeing": r".*_(next|free)|bytes_data",
    },
    "C++": {
        "options": r"Config::.*",
        "arguments and errors": r"(Data|View|Error)::.*",
        "iterating": r".*::(begin|end)",
        "the handles of C": r".*::(handle|adopt)",
    },
    "Go": {
        "errors and names": r".*\.(Error|Unwrap|String)",
        "freeing": r"(Gossiper|Stream)\.Close",
    },
    "Python": {
        "options": r"(LocalState|DurableState)\..*",
        "classes that methods return": r"Batch|Diffs|Live|LiveMembers|Messages|SharedMap|Totals",
        "the ends of a connection": r"Stream|Exchange",
        "results": r"Change|InvalidValue|Batch\.version|aio\.Traffic",
        "does nothing": r"Exchange\.gossip",
    },
    "JavaScript": {
        "classes that methods return": r"Batch|Changes|Follower|Live|Publisher|SharedMap|Totals",
        "the ends of a connection": r"GossipStream|Exchange",
        "errors": r"PlasmidError",
        "protocols of the language": r".*\.(constructor|next|return|throw|removeAllListeners)",
        "the same writes with promises": r"Host\.promises",
        "only the package calls it": r"Batch\.collect",
    },
}


def column(language: str) -> list[str]:
    """Return the cells of a language, from all tables below a heading."""
    page = (ROOT / "docs/reference/operations.md").read_text(encoding="utf-8")
    cells = []
    for table in re.findall(r"(?m)(?:^\|.*\n)+", page.partition("\n## ")[2]):
        head, _, *rows = (re.findall(r" *([^|]*?) *\|", row[1:]) for row in table.splitlines())
        cells += [dict(zip(head, row, strict=True))[language] for row in rows]
    return cells


@pytest.mark.parametrize("language", LANGUAGES)
def test_every_cell_has_names_or_a_reason(language: str) -> None:
    pattern = r"(`[\w:.]+`, )*(`[\w:.]+`|\*\w[^*`]+\*)"
    assert [cell for cell in column(language) if not re.fullmatch(pattern, cell)] == []


@pytest.mark.parametrize("language", LANGUAGES)
def test_the_table_and_the_code_have_the_same_names(language: str) -> None:
    public = set(LANGUAGES[language]())
    listed = set(re.findall(r"`(.*?)`", "".join(column(language))))
    assert not (unknown := listed - public), f"these names do not exist: {sorted(unknown)}"

    unlisted = public - listed
    if language == "C":
        unlisted -= {name + form for name in listed for form in ("_bytes", "_text")}
    for reason, pattern in EXEMPT[language].items():
        exempt = {name for name in unlisted if re.fullmatch(pattern, name)}
        assert exempt, f"the exemption {reason!r} is unused"
        unlisted -= exempt
    assert not unlisted, f"add these to docs/reference/operations.md: {sorted(unlisted)}"
