"""A tab that still has the browser module of the release follows today's servers."""

import shutil
from pathlib import Path

import pytest
from commands import HERE, TODAYS_COMMAND, run
from releases import WASM_TARGET, build_browser_module


def test_an_old_tab_follows_todays_servers(cluster):
    for tool in ["node", "chromium"]:
        if not shutil.which(tool):
            pytest.skip(f"{tool} is not installed")
    if not Path(run("rustc", "--print=target-libdir", "--target", WASM_TARGET).strip()).exists():
        pytest.skip(f"the Rust target {WASM_TARGET} is not installed")
    variables = {
        "OLD_MODULE": str(build_browser_module()),
        "AGENT": str(TODAYS_COMMAND),
        "PLASMID_CLUSTER": cluster,
    }
    printed = run("node", "--test-reporter=tap", HERE / "programs/old_tab.js", env=variables)
    assert "\n# pass 2\n" in printed, printed
