"""The state files, address files and snapshots of the release open whole."""

import os
import reprlib
import shutil
from collections import Counter

from commands import CACHE
from nodes import Cluster
from releases import RELEASE
from remote import TODAY, Remote

FIRST_SEED = int(os.environ.get("SEED", "0"))
RUNS = int(os.environ.get("RUNS", "200"))


def features(reading):
    """Return what a state file contains, so that the test can tell that the runs are varied."""

    def values(name, own):
        return [
            value
            for (source, what, id), value in reading.items()
            if source.startswith("the file") and what == name and (id in (b"self", None)) == own
        ]

    return {
        "own keys": any(values("items", True)),
        "copies": any(values("items", False)),
        "history": any(len(one) > 1 for keys in values("history", True) for one in keys),
        "deletes": any(value is None for one in values("updates", True) for _, _, value in one),
        "batches": any(len({v for v, _, _ in one}) < len(one) for one in values("updates", True)),
        "compactions": any(values("gc_version", True)),
        "large copies": any(len(v) > 10_000 for one in values("items", False) for _, v in one),
        "deadlines": any(values("deadlines", True)),
        "members that left": "left" in values("status", False),
        "evicted members": "evicted" in values("status", False),
        "shared keys": any(values("shared keys", True)),
    }


def check_readings(expected, found):
    differences = [
        f"{name}: {reprlib.repr(expected.get(name))} is {reprlib.repr(found.get(name))}"
        for name in expected | found
        if expected.get(name) != found.get(name)
    ]
    assert not differences, "\n".join(differences[:10])


def test_files_and_snapshots_of_random_runs_read_the_same(scratch):
    counts = Counter()
    with Remote(RELEASE) as old, Remote(TODAY) as new:
        old.run("import stored")
        new.run("import stored")
        for seed in range(FIRST_SEED, FIRST_SEED + RUNS):
            files, copy = scratch / "files", scratch / "copy"
            files.mkdir()
            try:
                ending = old.run("stored.write(files, seed)", files=files, seed=seed)
                expected = old.run("stored.read(files, copy)", files=files, copy=copy)
                found = new.run("stored.read(files, copy)", files=files, copy=copy)
                check_readings(expected, found)
            except Exception as error:
                kept = shutil.copytree(files, CACHE / f"failed/{seed}", dirs_exist_ok=True)
                error.add_note(f"SEED={seed} RUNS=1 repeats this run. Its files are in {kept}")
                raise
            counts.update(features(expected))
            counts.update({"checkpoints": (files / "rewritten").exists()})
            counts[ending, (files / "relaxed").exists()] += 1
            shutil.rmtree(files)

    print(counts)
    if RUNS >= 200:
        assert {name: count for name, count in counts.items() if count < 5} == {}, "too rare"


def leave_address_file(nodes, path):
    """Leave the running node "peer", and a file beside `path` that has its address."""
    nodes.start("peer", RELEASE, seeds=[])
    nodes.start("node", RELEASE, seeds=["peer"], listen="", path=str(path))
    nodes.wait_for_states()
    addresses = path.with_suffix(".peers")

    def check():
        assert addresses.exists()
        assert nodes.addresses["peer"] in addresses.read_text()

    nodes.wait(check)
    nodes.stop("node")
    # The state file also has the address of the peer. Without it, only the address file leads
    # there, because the next node has no seeds and does not listen.
    path.unlink()


def test_a_node_finds_its_cluster_through_the_address_file(cluster, tmp_path):
    with Cluster(cluster, secrets=[]) as nodes:
        path = tmp_path / "state"
        leave_address_file(nodes, path)
        nodes.start("other", TODAY, seeds=[], listen="", path=str(path))
        nodes.wait_for_states(node="stopped")
