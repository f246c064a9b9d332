# Checks the crates and the C library.

##@ Rust and C

cargo-test := $(isolated) $(CARGO) test -q --no-fail-fast

# The examples come first, because their build could replace the C library under the running tests.
# A test reads the manifests of all crates, which `cargo tree` downloads.
test-programs: | examples-cargo
	@$(CARGO) tree -q --workspace >/dev/null
	$(CARGO) test -q --no-run

test-rust: test-programs ## Runs `cargo test`. ONLY=NAME selects tests
	$(cargo-test) -- $(ONLY)

test-rust-long: test-programs
	@rustup -q target add thumbv7m-none-eabi || true
	$(cargo-test) --tests -- --ignored --skip=deep::

test-rust-deep: test-programs
	@rustup -q target add thumbv7m-none-eabi x86_64-unknown-linux-musl || true
	SEARCH=10 $(cargo-test) --tests -- --include-ignored

# No other list has the model check, because it runs no code of the library.
test-model: | test-programs
	SEARCH=10 $(CARGO) test -q --test model_check -- --include-ignored

recordings: test-programs
	target/debug/record target/recordings

lint-rust: $(if $(NODE),$(VENV)/installed)
	$(CARGO) fmt --check
	$(CARGO) fmt --check --manifest-path benches/peers/rust/Cargo.toml
	$(CARGO) fmt --check --manifest-path fuzz/Cargo.toml
	$(CARGO) clippy -q $(if $(NODE),--workspace) --all-targets -- -D warnings
	$(CARGO) clippy -q $(if $(NODE),--workspace) --test model_check -- -D warnings
	RUSTDOCFLAGS="-D warnings" $(CARGO) doc -q --no-deps -p plasmid-core -p plasmid -p plasmid-ffi

test-loom:
	$(CARGO) fmt --check --manifest-path tests/loom/Cargo.toml
	$(CARGO) clippy -q --manifest-path tests/loom/Cargo.toml --all-targets -- -D warnings
	$(CARGO) test -q --manifest-path tests/loom/Cargo.toml

# `make fuzz` runs each target for 15 minutes. `make fuzz-message` runs only that target.
# `make fuzz-corpus` saves the inputs found in tests/corpus, where `make test` replays them.
FUZZ_SECONDS ?= 900
fuzz_targets := message stream file calls ring values gossiper channel
cargo_fuzz := $(or $(shell command -v cargo-fuzz),$(CURDIR)/target/tools/bin/cargo-fuzz)

fuzz: $(fuzz_targets:%=fuzz-%) ## Runs a coverage-guided fuzzer
	@echo "make fuzz: nothing was found"

# The code under test has no `unsafe`, so sanitizers are off. That also lets stable Rust work.
fuzz-%: fuzz/corpus $(cargo_fuzz)
	$(cargo_fuzz) fuzz run -s none $* -- -max_total_time=$(FUZZ_SECONDS) -timeout=10 -print_final_stats=1

# Minimizes the corpus to the smallest set of inputs with the same coverage.
fuzz-corpus: $(cargo_fuzz)
	for target in $(fuzz_targets); do \
		$(cargo_fuzz) fuzz cmin -s none $$target -- -set_cover_merge=1 -use_counters=0 || exit; \
	done
	$(CARGO) run -q -p plasmid-tests --bin corpus -- pack fuzz/corpus

fuzz/corpus: $(fuzz_targets:%=tests/corpus/%)
	$(CARGO) run -q -p plasmid-tests --bin corpus -- unpack $@
	@touch $@

$(CURDIR)/target/tools/bin/cargo-fuzz:
	$(CARGO) install -q --locked --root $(CURDIR)/target/tools cargo-fuzz

# docs/reference/platforms.md has the results for other platforms.
# macOS also stands for ARM64.
PLATFORMS ?= x86_64-pc-windows-gnu aarch64-apple-darwin
platform_crates := -p plasmid -p plasmid-cli -p plasmid-ffi -p plasmid-python -p plasmid-js

# With the GNU toolchain, napi-rs demands this file. js/build.rs explains why it can be empty.
platform_libnode := $(CURDIR)/target/libnode
platform_variables := LIBNODE_PATH=$(platform_libnode) PYO3_CROSS_PYTHON_VERSION=3.11

$(platform_libnode)/libnode.dll:
	@mkdir -p $(@D)
	@printf '!<arch>\n' > $@

rustlib := $(shell rustc --print sysroot 2>/dev/null)/lib/rustlib
platform_targets := $(notdir $(wildcard $(PLATFORMS:%=$(rustlib)/%)))

# Nothing is linked, so this needs no cross-compiler. The option `--config` skips the C code of zstd.
check-platforms: $(platform_libnode)/libnode.dll ## Runs clippy for Windows and macOS
	@for one in $(filter-out $(platform_targets),$(PLATFORMS)); do \
		echo "SKIPPED: the check for $$one. To run it: rustup target add $$one"; done
	$(if $(strip $(platform_targets)),$(platform_variables) $(CARGO) clippy -q $(platform_crates) \
		$(foreach one,$(platform_targets),--target $(one) \
			--config 'target.$(one).zstd.rustc-link-lib=[]') -- -D warnings)

# ONLY="rust programs python node" selects parts.
test-windows: $(platform_libnode)/libnode.dll ## Runs tests under Wine
	@$(platform_variables) CARGO="$(CARGO)" sh tests/windows/run.sh $(ONLY)
