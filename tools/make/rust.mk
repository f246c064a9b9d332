# Checks the crates and the C library.

##@ Rust and C

# The crates of Python and JavaScript have no tests in Rust.
rust-packages := --workspace --exclude plasmid-python --exclude plasmid-js
cargo-test := $(CARGO) test -q --no-fail-fast $(rust-packages)

# Unit tests compile their crate again, so they can have their own settings.
core-tests := $(CARGO) test -q -p plasmid-core --lib $(unoptimised)
engine-tests := $(CARGO) test -q -p plasmid --features node --lib --config tools/make/engine.toml

# The long suites run the tests with these names.
large-simulations := hundred_nodes a_thousand_nodes
slow-simulations := thirty_nodes pauses_and_latency a_thousand_dead faults_without_pushes \
	a_large_cluster_delivers within_200_ms a_crash_within_a_second one_round_per_second \
	the_traffic_of_a_flood within_two_seconds a_new_process_that_writes enters_each_machine \
	any_gateway_can_be_killed
slow-behaviour := ten_times_too_many hostile::collisions:: with_a_secret_withstands
searches := fleets:: the_newest_write_wins_at when_the_power_fails
toolchain-tests := embed:: neighbours:: plugins:: cmake each_topic every_way for_windows \
	the_static_library
without = $(addprefix --skip=,$(1))

# The examples come first, because their build could replace the C library under the running tests.
test-programs: | examples-cargo
	$(cargo-test) --no-run --test '*' --examples

engine-program:
	$(engine-tests) --no-run

test-engine: engine-program ## The simulation, and the unit tests of nodes. ONLY=NAME selects tests
	SIMULATION_SCALE=0.25 $(isolated) $(engine-tests) -- \
		$(or $(ONLY),$(call without,$(large-simulations) $(slow-simulations)))

test-behaviour: test-programs ## The tests in tests/tests. ONLY=NAME selects tests
	@rustup -q target add thumbv7m-none-eabi || true
	$(isolated) $(cargo-test) --test behaviour -- \
		$(or $(ONLY),$(call without,$(slow-behaviour) $(searches)))

test-library: test-programs
	$(isolated) $(cargo-test) $(addprefix --test=,library forks program examples) \
		$(addprefix --test=,shared inherited store)

test-c: test-programs
	$(isolated) $(cargo-test) --test c_abi -- $(call without,$(toolchain-tests))

test-units: test-programs
	$(core-tests)
	$(cargo-test) --exclude plasmid --exclude plasmid-core --bins
	$(cargo-test) --exclude plasmid --exclude plasmid-core --exclude plasmid-tests --lib
	$(isolated) $(cargo-test) --doc

recordings: test-programs
	target/debug/record target/recordings

lint-rust:
	$(CARGO) fmt --check
	$(CARGO) fmt --check --manifest-path benches/peers/rust/Cargo.toml
	$(CARGO) fmt --check --manifest-path fuzz/Cargo.toml
	$(CARGO) clippy -q $(if $(NODE),--workspace,$(rust-packages)) --all-targets \
		--features plasmid-tests/fuse,plasmid-ffi/deep-tests -- -D warnings
	RUSTDOCFLAGS="-D warnings" $(CARGO) doc -q --no-deps -p plasmid-core -p plasmid -p plasmid-ffi

# SEARCH is the percentage of the random seeds to try.
SEARCH ?= 100
share = $$(( ($(1) * $(SEARCH) + 99) / 100 ))

search := $(CARGO) test -q --profile search -p plasmid-tests --no-default-features --features fuse
search-for = $(isolated) $(search) --test behaviour --

search-programs:
	$(search) --no-run

test-random: search-programs test-programs
	RUNS=$(call share,6000) $(search-for) convergence::copies::
	RUNS=$(call share,10000) $(search-for) convergence::long_schedules::
	RUNS=$(call share,700) $(search-for) convergence::large_rounds::
	RUNS=$(call share,5000) $(search-for) the_newest_write
	RUNS=$(call share,2100) $(search-for) no_hostile_message
	FUZZ=$(call share,200) $(search-for) hostile::fuzz:: hostile::files:: hostile::c_interface::
	$(search-for) $(slow-behaviour)
	DEEP=1 $(search-for) fleets::
	$(isolated) $(search) --test model_check
	RUNS=$(call share,500) $(isolated) $(cargo-test) --test library following::random
	DIFFERENCES=$(call share,500000) $(isolated) $(core-tests) sketch::peel

test-power: search-programs
	RUNS=1000 $(search-for) nothing_acknowledged
	RUNS=250 $(search-for) nothing_lost
	KILLS=1000 CUTS=300 $(search-for) crash::

test-loom:
	$(CARGO) fmt --check --manifest-path tests/loom/Cargo.toml
	$(CARGO) clippy -q --manifest-path tests/loom/Cargo.toml --all-targets -- -D warnings
	$(CARGO) test -q --manifest-path tests/loom/Cargo.toml

# These searches take too long for CI, which runs the smaller ones of the next target.
test-large: engine-program search-programs
	DEEP=1 $(isolated) $(engine-tests) -- $(large-simulations) --skip=a_thousand_nodes_survive
	$(isolated) $(engine-tests) -- $(call without,$(large-simulations)) simulation::
	DEEP=1 $(isolated) $(search) --test model_check

test-simulations: engine-program
	DEEP=1 $(isolated) $(engine-tests) -- a_hundred_nodes_survive
	SIMULATION_SCALE=0.25 $(isolated) $(engine-tests) -- $(slow-simulations)
	SIMULATION_SCALE=$(call share,15) $(isolated) $(engine-tests) -- \
		deployment_tests fleets_keep_all_rules

# Other compilers, build systems and runtimes with the C library.
test-toolchains: test-programs
	$(isolated) $(cargo-test) --test c_abi -- $(toolchain-tests)

# The C tests under valgrind and with forced panics, and the recordings with a file for every host.
# Also the examples in every standard, and a library for musl, which takes a release build.
# They run one after the other, because valgrind needs a whole processor for programs with threads.
test-c-deep: test-programs
	@rustup -q target add x86_64-unknown-linux-musl || true
	$(isolated) $(cargo-test) --features plasmid-ffi/deep-tests --test c_abi -- \
		--test-threads=1 valgrind a_panic_becomes in_c_with_files musl every_way

soak-simulation: engine-program ## Simulates more seeds, and faults in 1,000 nodes
	DEEP=1 SIMULATION_SCALE=2 $(isolated) $(engine-tests) simulation
	DEEP=2 $(isolated) $(engine-tests) a_thousand_nodes_survive

# `make fuzz` runs each target for 15 minutes. `make fuzz-message` runs only that target.
# `make fuzz-corpus` saves the inputs found in tests/corpus, where `make test` replays them.
FUZZ_SECONDS ?= 900
fuzz_targets := message stream file calls ring values gossiper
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
