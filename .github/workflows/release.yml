# Builds and tests the packages. For a tag, it attaches them to a draft release on GitHub. It
# publishes to no registry.
name: release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  packages:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-python@v5
        with: { python-version: "3.11" }
      - uses: actions/setup-node@v4
        with: { node-version: 20 }
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo apt-get update && sudo apt-get install -y gcc-mingw-w64-x86-64 musl-tools qemu-user wine
      - run: rustup target add wasm32-unknown-unknown
      - run: make dist
      - if: github.ref_type == 'tag'
        name: The tag names the version
        run: test -e "target/dist/plasmid-${GITHUB_REF_NAME#v}.tar.gz"
      - run: make test-dist
      - uses: actions/upload-artifact@v4
        with: { name: packages, path: target/dist }

  # The job above cannot run macOS, and it only emulates Windows and ARM64.
  real-systems:
    needs: packages
    strategy:
      matrix:
        os: [macos-15, macos-15-intel, ubuntu-24.04-arm, windows-2025]
    runs-on: ${{ matrix.os }}
    steps:
      - uses: actions/checkout@v4
        with: { persist-credentials: false }
      - uses: actions/setup-python@v5
        with: { python-version: "3.11" }
      - uses: actions/setup-node@v4
        with: { node-version: 20 }
      - uses: actions/download-artifact@v4
        with: { name: packages, path: target/dist }
      - run: python -m tests.distribution.anywhere

  draft:
    needs: real-systems
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with: { name: packages, path: packages }
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." packages/*
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
