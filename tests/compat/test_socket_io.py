"""The Socket.IO servers of a cluster roll from the release to today's package, and back."""

import shutil

import pytest
from commands import HERE, run
from releases import RELEASE


@pytest.mark.skipif(not shutil.which("node"), reason="Node.js is not installed")
def test_each_event_arrives_once_during_an_upgrade_and_a_rollback(cluster):
    variables = {"OLD_PACKAGE": str(RELEASE.source / "js"), "PLASMID_CLUSTER": cluster}
    printed = run("node", "--test-reporter=tap", HERE / "programs/chat.js", env=variables)
    assert "\n# pass 1\n" in printed, printed
