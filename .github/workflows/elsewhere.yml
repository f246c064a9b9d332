# The checks that need another system, another toolchain or a list of advisories. .ci/run has none.
name: elsewhere

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  macos:
    runs-on: macos-15
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-python@v5
        with: { python-version: "3.11" }
      - uses: actions/setup-node@v4
        with: { node-version: 20 }
      - run: make && make install PREFIX="$RUNNER_TEMP/prefix"
      - run: cargo test -p plasmid-core -p plasmid -p plasmid-cli
      - run: make test-demo test-python test-js

  windows:
    runs-on: windows-2025
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - run: cargo build -p plasmid-cli -p plasmid-ffi -p plasmid-js -p plasmid-python
      - run: cargo test -p plasmid-core -p plasmid

  minimum-rust:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - run: |
          version=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
          rustup toolchain install "$version" --profile minimal
          cargo "+$version" check --locked -p plasmid-cli -p plasmid-ffi -p plasmid-js -p plasmid-python

  deny:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - run: cargo install --locked cargo-deny
      - run: cargo deny check
