# Looks for new faults with new seeds. CI has fixed seeds. tests/README.md describes both.
name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  search:
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: search
            command: make search DEEP=1
          - name: soak
            command: make soak
          - name: compat
            command: make test-compat ONLY="stored directories" SEED=$((RANDOM * 10000)) RUNS=2000
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    # test.yml explains the container and the steps that prepare it.
    container:
      image: rust:1.95.0-bookworm
      options: --privileged --init --shm-size=2g
    env:
      RUSTUP_TOOLCHAIN: 1.95.0
      STRICT: 1
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0, persist-credentials: false }
      - run: chown -R root:root . "$HOME"
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 20 }
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: { init-shell: none }
      - run: apt-get update && apt-get install -y python3-dev python3-venv
      - run: source .ci/install && ${{ matrix.command }}
      # A job that reaches its time limit is cancelled, which is no failure.
      - if: failure() || cancelled()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: ${{ matrix.name }}
          path: |
            target/search
            target/chaos
            target/logs
