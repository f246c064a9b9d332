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
    timeout-minutes: 180
    # The script installs Debian's packages, and the tests create namespaces and mount file systems.
    container:
      image: rust:1.95.0-bookworm
      options: --privileged --init --shm-size=2g
    env:
      # This is the Rust of the image. The newest one can have new lints.
      RUSTUP_TOOLCHAIN: 1.95.0
    steps:
      # `make test-compat` builds the last release from the history.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0, persist-credentials: false }
      # The job runs as root, and git and Firefox refuse the directories of the runner's user.
      - run: chown -R root:root . "$HOME"
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 20 }
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: { init-shell: none }
      - run: apt-get update && apt-get install -y python3-dev python3-venv
      - run: rustup component add clippy rustfmt
      - run: .ci/run
