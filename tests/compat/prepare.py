"""Builds the releases, and the trees in which their tests find today's packages."""

import sys

import mixed
import releases
from commands import CommandError

try:
    for release in releases.RELEASES:
        releases.build(release)
    for release in releases.SUITE_RELEASES:
        mixed.create(release)
except CommandError as error:
    sys.exit(str(error))
