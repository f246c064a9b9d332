"""Unpacks or builds each release, and makes the trees in which tests find today's packages."""

import sys

import frozen
import mixed
import releases
from commands import CommandError

try:
    for release in releases.RELEASES:
        if release in releases.BUILT_RELEASES:
            releases.build(release)
        elif not releases.is_cached(release):
            releases.unpack(release)
    for release in releases.FROZEN_RELEASES:
        frozen.unpack(release)
    frozen.build_clock()
    for release in releases.SUITE_RELEASES:
        mixed.create(release)
except CommandError as error:
    sys.exit(str(error))
