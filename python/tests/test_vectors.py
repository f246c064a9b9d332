"""An independent decoder, which shares no code with the library, agrees with the vectors."""

import json
import runpy
from typing import Any

import pytest
from common import ROOT, run_python
from cryptography.exceptions import InvalidTag

VECTORS = ROOT / "tests" / "vectors"


def run(program: str, *arguments: str) -> Any:
    return json.loads(run_python("-B", VECTORS / program, *arguments).stdout)


def test_the_decoder_agrees_with_every_vector() -> None:
    checked = run("decode.py") + run("decode_values.py")
    # The last test opens the sealed messages, and the owners are no messages.
    paths = [path for path in VECTORS.glob("*.json") if path.stem not in ("sealed", "owners")]
    assert sorted(checked) == sorted(len(json.loads(path.read_bytes())) for path in paths)


def test_the_decoder_prints_a_message() -> None:
    vector = json.loads((VECTORS / "sections.json").read_bytes())[0]
    (message,) = run("decode.py", vector["hex"])
    assert message["sections"][str(vector["tag"])] == vector["fields"]


def test_an_independent_library_opens_sealed_messages() -> None:
    decoder = runpy.run_path(str(VECTORS / "decode.py"))
    vectors = json.loads((VECTORS / "sealed.json").read_text())
    assert vectors
    for vector in vectors:
        secret, data = bytes.fromhex(vector["secret"]), bytes.fromhex(vector["hex"])
        if "error" in vector:
            with pytest.raises((decoder["Malformed"], InvalidTag)):
                decoder["unseal"](secret, data)
        else:
            message = decoder["unseal"](secret, data)
            assert message.hex() == vector["message"]
            assert decoder["decode"](message)["kind"]
