# Runs .ci/run, which is the definition of CI.
name: test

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
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 70
    # The script installs Debian's packages, and the tests create namespaces and mount file systems.
    container:
      image: rust:1-bookworm
      options: --privileged --init
    steps:
      # `make test-compat` builds earlier releases from the history.
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 20 }
      - uses: mamba-org/setup-micromamba@v2
      - run: apt-get update && apt-get install -y python3-dev python3-venv
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
