"""A plugin for pytest. It defines the private names that the test files of releases refer to.

Without them, whole files could not be imported. The one test that uses `Log` is left out.
"""

from plasmid import _log

vars(_log).update(MIN_INTERVAL=60.0, Log=None)
