"""An independent decoder, which shares no code with the library, opens the sealed vectors."""

import json
import runpy

import pytest
from common import ROOT
from cryptography.exceptions import InvalidTag

VECTORS = ROOT / "tests" / "vectors"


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
