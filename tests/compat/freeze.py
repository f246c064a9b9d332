"""Lets the release write its archive, which frozen.py describes. `make freeze` runs this file."""

import enum
import pprint
import shutil
import sys
import time
from collections.abc import Iterator
from itertools import product
from pathlib import Path
from tempfile import TemporaryDirectory

import frozen
import releases
import test_command
import test_stored
from commands import run
from counting_nodes import Counting
from frozen import CLUSTER
from nodes import Cluster
from releases import RELEASE
from remote import Remote
from test_directories import Directory

# A name, and the value for its record.
Records = Iterator[tuple[str, object]]

# Below the ports that the system chooses, and above those that nodes scan.
PEER_ADDRESS = "127.0.0.1:17527"


def keep_smallest(features: dict[Path, set[object]]) -> list[Path]:
    """Keep the smallest directories that have all features between them. Remove the others."""

    def size(directory: Path) -> int:
        return sum(file.stat().st_size for file in directory.rglob("*") if file.is_file())

    kept, seen = [], set()
    for directory in sorted(features, key=size):
        if features[directory] <= seen:
            shutil.rmtree(directory)
        else:
            kept.append(directory)
            seen |= features[directory]
    return kept


def runs(out: Path) -> Records:
    """State files and snapshots."""
    readings, features = {}, {}
    with Remote(RELEASE) as old:
        old.run("import stored")
        for seed in range(200):
            files = out / f"run {seed}"
            files.mkdir()
            ending = old.run("stored.write(files, seed)", files=files, seed=seed)
            readings[files] = old.run("stored.read(files, copy)", files=files, copy=out / "copy")
            found = test_stored.features(readings[files])
            found["checkpoints"] = (files / "rewritten").exists()
            features[files] = {name for name in found if found[name]}
            features[files].add((ending, (files / "relaxed").exists()))
    yield "runs", {files.name: readings[files] for files in keep_smallest(features)}


def address_file(out: Path) -> Records:
    (out / "peers").mkdir()
    with Cluster(CLUSTER, []) as nodes:
        nodes.addresses["peer"] = PEER_ADDRESS
        test_stored.leave_address_file(nodes, out / "peers/state")
    yield "peers", PEER_ADDRESS


def export_file(out: Path) -> Records:
    keys = test_command.random_keys(large_bytes=1000)
    (out / "export.json").write_bytes(test_command.export(CLUSTER, keys))
    yield "export", keys


def directories(out: Path) -> Records:
    readings, features = {}, {}
    with Remote(RELEASE) as old:
        old.run("from directories import ENDINGS, KEYS, UNWRITTEN, read, write")
        for number in range(40):
            path = out / f"directory {number}"
            directory = Directory(CLUSTER, path, old)
            features[path] = set(directory.fill(old, number))
            found = directory.read(old)
            readings[path] = (directory.start_ms, found)
            has_ttls = any(ttl for _, ttl, *_ in found.values())
            has_deletes = len(found) < len(directory.allowed)
            has_several_files = len(list(directory.path.glob("*.keys"))) > 1
            features[path].add((has_ttls and has_deletes, has_several_files))
    yield "directories", {path.name: readings[path] for path in keep_smallest(features)}


def stubs(out: Path) -> Records:
    (out / "stubs").mkdir()
    with Remote(RELEASE) as old:
        old.run("import stubs; stubs.write(*arguments)", arguments=(CLUSTER, out / "stubs"))
        kept = shutil.copytree(out / "stubs/data", out / "copy")
        yield "stubs", old.run("stubs.read(*arguments)", arguments=(CLUSTER, kept))
    shutil.rmtree(kept)


def ledger(out: Path) -> Records:
    (out / "ledger").mkdir()
    with Remote(RELEASE) as old, TemporaryDirectory() as scratch:
        old.run("import ledger; ledger.write(*arguments)", arguments=(CLUSTER, out / "ledger"))
        copy = shutil.copytree(out / "ledger", Path(scratch, "copy"))
        yield "ledger", old.run("ledger.read(*arguments)", arguments=(CLUSTER, copy / "data"))


def totals(out: Path) -> Records:
    found = {}
    for option, ending in product(["path", "data_dir"], ["closed", "killed"]):
        directory = out / f"totals in a {ending} {option}"
        directory.mkdir()
        with Counting(CLUSTER) as nodes:
            nodes.fill_store(RELEASE, ending, **{option: str(directory / "store")})
            nodes.end("keeper", ending)
        found[directory.name] = (nodes.began, nodes.bit, nodes.totals)
    with Counting(CLUSTER) as nodes, TemporaryDirectory() as scratch:
        (out / "totals.json").write_bytes(nodes.fill_and_export(RELEASE, scratch))
    found["totals.json"] = (nodes.began, nodes.bit, nodes.totals)
    yield "totals", found


def records(out: Path) -> Records:
    """Write all files of the release, and yield what the checks must know about them."""
    for write in [runs, address_file, export_file, directories, stubs, totals, ledger]:
        yield from write(out)
    yield "time", time.time()


def literal(value: object) -> object:
    """Replace named tuples and enums, whose texts are no literals."""
    if isinstance(value, dict):
        return {key: literal(one) for key, one in value.items()}
    for kind in (tuple, list):
        if isinstance(value, kind):
            return kind(map(literal, value))
    return int(value) if isinstance(value, enum.IntEnum) else value


def write_archive(archive: Path) -> None:
    with TemporaryDirectory(dir="/dev/shm") as directory:
        for name, value in records(Path(directory)):
            Path(directory, f"{name}.record").write_text(pprint.pformat(literal(value), width=200))
        run("tar", "-cJf", archive, "--sort=name", "-C", directory, ".")


def main(step: str) -> None:
    archive = frozen.archive(RELEASE.commit)
    if archive.exists():
        sys.exit(f"{archive} exists, and an archive never changes")
    if step == "build":
        releases.build()
    else:
        write_archive(archive)


if __name__ == "__main__":
    main(*sys.argv[1:])
