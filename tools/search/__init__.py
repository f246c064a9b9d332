"""Runs all random tests with new seeds. tests/README.md describes `make search`."""
