"""Builds the npm package.

One package has the addons of all platforms. Separate packages would be smaller, but npm finds
optional dependencies only in a registry, and this package is installed from a file.
"""

import json
import shutil
from pathlib import Path

from . import licences
from .project import OUTPUT, ROOT, WORK, empty_directory, run
from .targets import Target

SOURCES = ROOT / "js"


def package(compiled: dict[Target, Path]) -> None:
    """Pack the addons, and the types and the browser module that `make` has built."""
    if not (SOURCES / "dist/plasmid.wasm").exists():
        raise SystemExit(
            'The npm package needs its browser module. Run "make wasm" to see why not.'
        )
    stage = empty_directory(WORK / "npm")
    for name in ("dist", "lib", "types"):
        shutil.copytree(SOURCES / name, stage / name)
    shutil.copy(SOURCES / "README.md", stage)
    addons = empty_directory(stage / "prebuilt")
    shutil.copy(SOURCES / "prebuilt/msgpack.cjs", addons)
    for target, directory in compiled.items():
        shutil.copy(directory / target.library("plasmid_js"), addons / f"{target.node_name}.node")
    notices = licences.files(["plasmid-js"], list(compiled), with_browser_module=True)
    licences.write(notices, stage)

    manifest = json.loads((SOURCES / "package.json").read_text())
    del manifest["scripts"], manifest["devDependencies"]
    manifest["files"] += notices
    (stage / "package.json").write_text(json.dumps(manifest, indent=2) + "\n")
    run("npm", "pack", "--loglevel=error", "--pack-destination", OUTPUT, cwd=stage)
