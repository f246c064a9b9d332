# Builds and tests the packages. For a tag, it publishes them as a release on GitHub, and to no
# registry. docs/contributing/publishing.md has the steps.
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
    timeout-minutes: 300
    # The tests download packages of Debian 12: those for ARM64, and the source of Python 3.11.
    container:
      image: rust:1.95.0-bookworm
      options: --init --shm-size=2g
    env:
      # This is the Rust of the image. rust-toolchain.toml would install the newest one.
      RUSTUP_TOOLCHAIN: 1.95.0
    steps:
      # `make test-dist` installs from the git URL of this clone, which needs the whole history.
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { fetch-depth: 0, persist-credentials: false }
      - if: github.ref_type == 'tag'
        name: The tag names the version in Cargo.toml
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      # The job runs as root, and git refuses directories that belong to the runner's user.
      - run: chown -R root:root . "$HOME"
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 20 }
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with: { init-shell: none }
      - run: |
          apt-get update
          apt-get install -y cmake gcc-mingw-w64-x86-64 musl-tools python3-venv qemu-user wine
      - run: rustup target add wasm32-unknown-unknown
      - run: make dist
      - run: make test-dist
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: { name: packages, path: target/dist, if-no-files-found: error }

  # The job above cannot run macOS, and it only emulates Windows and ARM64.
  real-systems:
    needs: packages
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, macos-15-intel, ubuntu-24.04-arm, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-python@5fda3b95a4ea91299a34e894583c3862153e4b97 # v7.0.0
        with: { python-version: "3.11" }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 20 }
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: { name: packages, path: target/dist }
      - run: python -m tests.distribution.anywhere

  publish:
    needs: real-systems
    if: github.ref_type == 'tag'
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: { name: packages, path: packages }
      - run: |
          changelog=$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md
          gh release create "$GITHUB_REF_NAME" packages/* --verify-tag \
            --title "plasmid ${GITHUB_REF_NAME#v}" --notes "See [the changelog]($changelog)."
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
