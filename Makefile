# `make` builds the library for C and C++ programs, and `make install` installs it: ffi/install.mk.
# `make demo` shows what plasmid does. `make test` runs the tests. `make test-deep` and `make fuzz`
# search longer.
# `make quick` is for after each edit. Everything else that is installed goes into .venv and target.

CARGO  ?= cargo
PYTHON ?= python3
VENV   := $(CURDIR)/.venv
BIN    := $(VENV)/bin
PIP    := $(BIN)/python -m pip install -q --disable-pip-version-check
# All programs share one target directory, so that nothing is built twice.
export CARGO_TARGET_DIR := $(CURDIR)/target
export VIRTUAL_ENV := $(VENV)

.PHONY: all demo test quick lint test-rust test-python test-demo extension clean

all: library

demo: examples extension
	$(BIN)/python examples/demo/run.py

test: test-rust test-python test-js test-demo lint
	@echo "make test: everything passed"

# Seconds, if little has changed: the format, the lints and unit tests of the core, the transcripts.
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
	$(BIN)/python -m pytest -q

test-demo: examples extension
	$(BIN)/python examples/demo/run.py --plain --pause 0

include tests/deep.mk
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

include js/build.mk
include examples/demo/build.mk
include ffi/install.mk
include benches/build.mk

clean:
	rm -rf target $(VENV)
