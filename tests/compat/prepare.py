"""Builds the release, unpacks the archives, and sets up the release's examples."""

import shutil
import sys

import frozen
import mixed
import releases
from commands import CommandError

try:
    releases.build()
    if shutil.which("node"):
        releases.complete_npm_package()
    frozen.unpack()
    frozen.build_clock()
    mixed.create()
except CommandError as error:
    sys.exit(str(error))
