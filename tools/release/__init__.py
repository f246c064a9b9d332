"""Builds the packages of a release. `make dist` runs it."""
