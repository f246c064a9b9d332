"""Every transcript has the same output in Python as in other languages, with and without files."""

from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
import transcript
from common import ROOT

SCRIPTS = sorted((ROOT / "tests" / "transcripts").glob("*.txt"))


@pytest.fixture
def directory() -> Iterator[Path]:
    """Create an empty directory, in /dev/shm if it exists, because fsync is slow on a disk."""
    memory = Path("/dev/shm")
    with TemporaryDirectory(dir=memory if memory.is_dir() else None) as directory:
        yield Path(directory)


@pytest.mark.parametrize("durable", [False, True], ids=["in memory", "in files"])
@pytest.mark.parametrize("path", SCRIPTS, ids=lambda path: path.stem)
def test_transcript(path: Path, durable: bool, directory: Path) -> None:
    script = path.read_text()
    assert transcript.run(script, directory, durable=durable) == script
    assert any(directory.iterdir()) == (durable or " path=" in script)


def test_there_are_transcripts() -> None:
    assert SCRIPTS


def test_a_wrong_transcript_is_noticed(tmp_path: Path) -> None:
    def run(script: str) -> str:
        return transcript.run(script, tmp_path, durable=False)

    assert run("host a\na set k v\n> 2\n") == "host a\na set k v\n> 1\n"
    with pytest.raises(ValueError, match="not understood") as caught:
        run("host a\na frobnicate\n")
    assert caught.value.__notes__ == ["line 2: a frobnicate"]
