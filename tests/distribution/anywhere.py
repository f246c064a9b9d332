"""Tests the wheel and the npm package on any system. It needs only Python and Node.js.

The release workflow runs it on the systems that `make test-dist` emulates or skips.
"""

import os
import shutil
import sys
import tempfile
from pathlib import Path

from . import cluster, install
from .cluster import Program, Programs

with tempfile.TemporaryDirectory(prefix="plasmid-") as name:
    directory = Path(name)
    install.native_wheel(directory / "venv")
    install.npm(directory / "npm")
    member, command = install.programs_of_venv("wheel", directory / "venv")
    node = Program("npm", [shutil.which("node") or "node", str(directory / "npm/member.mjs")])
    if sys.platform == "win32":
        # Without this variable, Windows cannot open sockets.
        for program in (member, command, node):
            program.env["SYSTEMROOT"] = os.environ["SYSTEMROOT"]
    cluster.check(Programs([member, node], [command]))
