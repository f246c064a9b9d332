"""Tests the packages that `make dist` has built. `make test-dist` runs it."""
