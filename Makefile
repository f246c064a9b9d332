#   make demo        runs a cluster in up to six languages
#   make quick       runs the fastest checks, for use after each edit
#   make test        runs all tests and linters; `make test-deep` and `make fuzz` search longer
#   make test-compat checks that the programs, nodes and files of earlier releases still work
#   make docs        builds the guide into a website
#   make             builds the C library and the command, which `make install` installs
#
# Tools and build outputs go into .venv, js/node_modules and target.

CARGO  ?= cargo
PYTHON ?= python3
VENV   := $(CURDIR)/.venv
BIN    := $(VENV)/bin
PIP    := $(BIN)/python -m pip install -q --disable-pip-version-check
# All programs share one target directory, so that nothing is built twice.
export CARGO_TARGET_DIR := $(CURDIR)/target
export VIRTUAL_ENV := $(VENV)
# The backend in python/backend calls maturin.
export MATURIN_NO_MISSING_BUILD_BACKEND_WARNING := 1

.PHONY: all demo docs test quick lint test-rust test-python test-demo extension clean

all: library command

demo: examples extension
	$(BIN)/python examples/demo/run.py

docs: $(VENV)/site wasm
	$(BIN)/python docs/site/build.py
	@echo "make docs: serve the site with: python3 -m http.server -d target/docs/site"

test: test-rust test-python test-wasm test-js test-go test-demo docs lint
	@echo "make test: everything passed"

# The tests run one after the other, because their nodes share this machine's ports. Meanwhile, a
# second job installs, builds and lints.
ifeq ($(MAKECMDGOALS),test)
MAKEFLAGS += -j2
# Cargo and CMake would look for the job server, which they do not inherit.
unexport MAKEFLAGS MFLAGS
test-python: | test-rust
test-wasm: | test-python
test-js: | test-wasm
test-go: | test-js
test-demo: | test-go
# These use or replace the programs of the Rust tests.
recordings agent-page examples-cargo: | test-rust
# Only one job can install into the virtual environment.
$(VENV)/site: | $(VENV)/checked
extension: | $(VENV)/site
# Clippy would make these builds wait for Cargo's lock.
lint: | extension examples-cargo
endif

quick:
	$(CARGO) fmt --check
	$(CARGO) clippy -q -p plasmid-core -- -D warnings
	$(CARGO) test -q -p plasmid-core --lib
	$(CARGO) test -q -p plasmid-tests --test transcripts --test tidy

lint: $(VENV)/checked
	$(CARGO) fmt --check
	$(CARGO) fmt --check --manifest-path benches/peers/rust/Cargo.toml
	$(CARGO) fmt --check --manifest-path fuzz/Cargo.toml
	$(CARGO) clippy -q --workspace --all-targets --features plasmid-tests/fuse,plasmid-ffi/deep-tests \
		-- -D warnings
	RUSTDOCFLAGS="-D warnings" $(CARGO) doc -q --no-deps -p plasmid-core -p plasmid -p plasmid-ffi
	$(BIN)/ruff check && $(BIN)/ruff format --check

test-rust:
	$(CARGO) test -q --workspace

test-python: extension $(VENV)/checked
	$(BIN)/python -m mypy && $(BIN)/python -m mypy.stubtest plasmid \
		--allowlist python/tests/stubtest.txt
	$(BIN)/python -m pytest -q $(ONLY)

test-demo: examples extension
	$(BIN)/python examples/demo/run.py --plain --pause 0

include tests/deep.mk
include tests/platforms.mk
include fuzz/run.mk

extension: $(VENV)/installed
	$(BIN)/maturin develop -q

# The demo needs no linters, so they are installed later.
$(VENV)/installed: examples/demo/requirements.txt
	$(PYTHON) -m venv $(VENV)
	$(PIP) -r $<
	touch $@

$(VENV)/checked: python/requirements-dev.txt $(VENV)/installed
	$(PIP) -r $<
	touch $@

$(VENV)/site: docs/site/requirements.txt $(VENV)/installed
	$(PIP) -r $<
	touch $@

include js/build.mk
include examples/demo/build.mk
include go/build.mk
include ffi/install.mk
include dist/build.mk
include benches/build.mk
include benches/follow.mk
include tests/compat/compat.mk

clean:
	rm -rf target $(VENV)
