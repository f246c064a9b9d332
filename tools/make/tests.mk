# The tests and linters. tests/README.md describes them and their variables.
#
# A suite is a target that runs one kind of tests. Its prerequisites build and download, because the
# tests themselves have no network. Targets such as `test` are lists of suites.

# Runs the suites $(1) beside each other, also after a failure, and then lists the skips.
run-suites = tools/make/report $@ $(MAKE) $(overlap) --keep-going $(1)

# In each list, the longest suites come first, so that the processors finish together.
rust-suites := test-library test-engine test-behaviour test-c test-units
suites := test-python $(rust-suites) test-js test-go test-demo
long-suites := test-chaos test-simulations test-random test-python-deep test-power test-wasm \
	test-free-threaded test-go-deep test-page test-toolchains test-js-memory test-loom \
	test-oldest check-platforms docs
deep-suites := test-dist-native test-c-deep test-wasm-deep test-js-deep $(long-suites)
compat-parts := python js c rust cluster stored browser go demo fleet directories command agent \
	totals messages workers races
linters := lint-rust lint-python lint-js lint-go

.PHONY: check test test-compat test-long test-deep quick lint test-rust soak soak-simulation
.PHONY: $(suites) $(deep-suites) $(linters)

##@ Checking a change

quick: ## Runs the fastest checks, for use after each edit
	$(CARGO) fmt --check
	$(CARGO) clippy -q -p plasmid-core -- -D warnings
	$(core-tests)
	$(cargo-test) --test behaviour -- transcripts:: tidy::

check: ## Runs the tests and linters for Rust and C. It needs no pip, npm or Go
	@+$(call run-suites,$(rust-suites) lint-rust NODE=)

test: ## Runs the tests for all languages
	@+$(call run-suites,$(suites))

lint: ## Runs the formatters, linters and type checkers for all languages
	@+$(call run-suites,$(linters))

test-compat: ## Checks that the programs, nodes and files of earlier releases still work
	@+$(call run-suites,$(addprefix compat-,$(or $(ONLY),$(compat-parts))))

test-long: ## Runs the slow tests that fit into CI
	@+$(call run-suites,$(long-suites) SEARCH=25)

test-deep: ## Runs all slow tests
	@+$(call run-suites,$(deep-suites))

##@ Single suites

.PHONY: test-programs engine-program search-programs bare-metal-target recordings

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
toolchain-tests := embed:: neighbours:: plugins:: cmake every_way for_windows the_static_library
without = $(addprefix --skip=,$(1))

# The examples come first, because their build could replace the C library under the running tests.
test-programs: | examples-cargo
	$(cargo-test) --no-run --test '*' --examples

engine-program:
	$(engine-tests) --no-run

# Without this target, a test of the core says that it is skipped.
bare-metal-target:
	@rustup -q target add thumbv7m-none-eabi || true

test-rust: $(rust-suites) ## Rust and C

test-engine: engine-program ## The simulation, and the unit tests of nodes. ONLY=NAME selects tests
	SIMULATION_SCALE=0.25 $(isolated) $(engine-tests) -- \
		$(or $(ONLY),$(call without,$(large-simulations) $(slow-simulations)))

test-behaviour: test-programs bare-metal-target ## The tests in tests/tests. ONLY=NAME selects tests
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

test-python: extension $(VENV)/checked recordings ## Python. ONLY=FILE selects tests
	$(isolated) $(BIN)/python -m pytest -q $(ONLY)

test-demo: examples extension
	$(isolated) $(BIN)/python examples/demo/run.py --plain --pause 0

node-test = $(isolated) node --test --test-reporter=spec --test-timeout=1800000

test-js: $(if $(NODE),examples-js js/node_modules recordings) ## JavaScript. ONLY=FILE selects tests
ifdef NODE
	cd js && $(if $(ONLY),$(node-test) ../$(ONLY),$(isolated) npm -s test)
else
	@echo "SKIPPED: the tests of the npm package, because Node.js is not installed"
endif

# On WebAssembly, all files of tests run except these. All their tests need a node, or they run
# elsewhere. js/test/wasm/native-only.js lists the single tests that do not apply.
not-on-wasm := environment exit generated node package page runtimes socket.io start %.browser
all-on-wasm := $(filter-out $(not-on-wasm),$(basename $(basename $(notdir \
	$(wildcard js/test/*.test.js)))))

# Runs the files of tests $(1), with the variables $(2).
test-on-wasm = cd js && $(2) NODE_OPTIONS='--no-addons --require "$(CURDIR)/js/test/wasm/setup.js"' \
	$(node-test) $(1:%=test/%.test.js)

test-wasm: $(if $(WASM),wasm js-types examples-js recordings) ## The browser module, and the package
ifneq ($(WASM),)
	cd js && $(node-test) test/package.test.js test/wasm/package.test.js
	$(call test-on-wasm,recordings original wasm/module,BUNDLE=1)
	$(call test-on-wasm,host changes follow gossiper)
else
	@echo 'SKIPPED: the tests of the browser module. To run them, $(wasm-fix)'
endif

go-needs := $(if $(go-version),examples-cargo recordings)

# Builds the example that the tests start, and runs the tests. $(1) has further flags for both.
define go-tests
rm -f target/examples/member_$@
$(go-static) $(GO) build $(1) $(go-flags) -o ../target/examples/member_$@ ../examples/member.go
$(go-static) $(isolated) $(GO) test $(1) $(go-flags) -count=1 -vet=off -run='$(ONLY)' . \
	-member=../target/examples/member_$@
endef

test-go: $(go-needs) ## Go. ONLY=TestName selects tests
ifneq ($(go-version),)
	$(call go-tests)
else
	@echo "SKIPPED: the tests of the Go package, because Go 1.24 or later is not installed"
endif

# The parts of `make lint`.

lint-rust:
	$(CARGO) fmt --check
	$(CARGO) fmt --check --manifest-path benches/peers/rust/Cargo.toml
	$(CARGO) fmt --check --manifest-path fuzz/Cargo.toml
	$(CARGO) clippy -q $(if $(NODE),--workspace,$(rust-packages)) --all-targets \
		--features plasmid-tests/fuse,plasmid-ffi/deep-tests -- -D warnings
	RUSTDOCFLAGS="-D warnings" $(CARGO) doc -q --no-deps -p plasmid-core -p plasmid -p plasmid-ffi

lint-python: extension $(VENV)/checked
	$(BIN)/ruff check && $(BIN)/ruff format --check
	$(BIN)/python -m mypy && $(BIN)/python -m mypy benches/workers.py
	$(BIN)/python -m mypy.stubtest plasmid --allowlist python/tests/stubtest.txt

lint-js: $(if $(NODE),js-types)
ifdef NODE
	cd js && npx tsc -p browser && npx tsc -p ../docs/playground && npx tsc -p ../cli/page
	cd js && npm run -s lint && npx prettier --check ../cli/page
else
	@echo "SKIPPED: the linters of JavaScript, because Node.js is not installed"
endif

go-programs := ../examples/member.go ../examples/demo/process.go ../tests/compat/programs/go_api.go

lint-go:
ifneq ($(go-version),)
	@wrong=$$($$($(GO) env GOROOT)/bin/gofmt -l go examples benches/peers/go tests/compat) \
		&& test -z "$$wrong" || { echo "Run gofmt -w on: $$wrong" >&2; exit 1; }
	$(go-static) sh -ec 'for code in . $(go-programs); do $(GO) vet -tags plasmid_static $$code; done'
	$(go-static) $(GO) -C ../benches/peers/go vet -tags plasmid_static .
else
	@echo "SKIPPED: the linters of Go, because Go 1.24 or later is not installed"
endif

# The parts of `make test-compat`. tests/compat/README.md describes them.

.PHONY: compat-packages compat-releases $(compat-parts:%=compat-%)

# This is empty in a tarball, in a shallow clone, and on other systems.
can-compat := $(and $(filter Linux,$(plasmid_host)),$(wildcard .git),\
	$(filter false,$(shell git rev-parse --is-shallow-repository 2>/dev/null)))

compat-packages: examples test-programs extension $(VENV)/checked $(if $(NODE),js-types wasm)
	$(CARGO) fetch -q --locked

compat-releases: compat-packages
	$(BIN)/python tests/compat/prepare.py

# A busy machine can fail this part, so it waits for the others.
compat-races: | $(filter-out compat-races,$(filter compat-%,$(MAKECMDGOALS)))

$(compat-parts:%=compat-%): compat-%: $(if $(can-compat),compat-releases)
ifneq ($(can-compat),)
	cd tests/compat && CARGO_NET_OFFLINE=true $(isolated) $(BIN)/python -m pytest test_$*.py
else
	@echo "SKIPPED: the checks against releases, because they need Linux and the whole git history"
endif

# The long suites.

# SEARCH is the percentage of the random seeds to try.
SEARCH ?= 100
share = $$(( ($(1) * $(SEARCH) + 99) / 100 ))

search := $(CARGO) test -q --profile search -p plasmid-tests --features fuse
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
	DEEP=1 $(isolated) $(search) --test model_check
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

# The agent's page in Chromium, also behind nginx.
test-page: $(if $(WASM),examples-js test-programs wasm)
ifneq ($(WASM),)
	cd js && $(node-test) test/page.test.js test/page.browser.test.js test/proxy.browser.test.js
else
	@echo 'SKIPPED: the tests of the page. To run them, $(wasm-fix)'
endif

# Without the git history, the chaos test says that it skips the last release.
chaos-needs := extension test-programs $(VENV)/checked $(if $(can-compat),compat-releases)

test-chaos: $(chaos-needs) ## Real processes under random faults
	$(BIN)/python -m pytest tests/chaos
	$(isolated) $(BIN)/python tests/chaos/run.py ci

test-simulations: engine-program
	$(isolated) $(engine-tests) -- $(call without,$(large-simulations)) simulation::
	DEEP=1 $(isolated) $(engine-tests) -- $(large-simulations) --skip=a_thousand_nodes_survive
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

test-python-deep: extension $(VENV)/served recordings
	$(isolated) $(BIN)/python -m pytest -q -m deep

# The adapters with the oldest frameworks that they support. The other suites have the newest.
oldest := $(CURDIR)/target/oldest
oldest-socket-io := socket.io@4.7.5 socket.io-client@4.7.5 socket.io-adapter@2.5.5

$(oldest)/python/installed: python/requirements-oldest.txt $(VENV)/checked
	rm -rf $(@D)
	$(BIN)/python $(PIP) --no-deps --target $(@D) -r $<
	touch $@

$(oldest)/node_modules: tools/make/tests.mk
	npm install --prefix $(oldest) --no-audit --no-fund --loglevel=error -E $(oldest-socket-io)
	touch $@

test-oldest: extension $(oldest)/python/installed $(if $(NODE),examples-js $(oldest)/node_modules)
	PYTHONPATH=$(oldest)/python $(isolated) $(BIN)/python -m pytest -q \
		$(patsubst %,python/tests/test_%.py,adapters channels openfeature)
ifdef NODE
	rm -rf $(oldest)/js && mkdir $(oldest)/js
	cp -R $(addprefix js/,lib prebuilt test package.json) $(oldest)/js
	$(node-test) $(oldest)/js/test/socket.io.test.js
else
	@echo "SKIPPED: the tests of the npm package, because Node.js is not installed"
endif

# Free-threaded Python has its own ABI. In the common target directory, the two builds of the
# extension would replace each other.
FREE_PYTHON ?= $(shell command -v python3.14t)
free := $(CURDIR)/target/free-threaded
free-tests := aio changes live node_processes processes push shared_map threads waiting workers

$(free)/installed: python/requirements-dev.txt examples/demo/requirements.txt
	$(FREE_PYTHON) -m venv $(free)/venv
	$(free)/venv/bin/python $(PIP) -c $< maturin hypothesis openfeature-sdk \
		pytest pytest-asyncio pytest-timeout
	touch $@

test-free-threaded: $(if $(FREE_PYTHON),$(free)/installed)
ifneq ($(FREE_PYTHON),)
	rm -rf $(free)/wheels
	$(free)/venv/bin/maturin build -q $(unoptimised) --interpreter $(free)/venv/bin/python \
		--target-dir $(free) --out $(free)/wheels --compatibility linux
	$(free)/venv/bin/python $(PIP) --force-reinstall $(free)/wheels/*.whl
	$(free)/venv/bin/python -c 'import sys, plasmid; assert not sys._is_gil_enabled()'
	$(isolated) $(free)/venv/bin/python -m pytest -q $(free-tests:%=python/tests/test_%.py)
else
	@echo "SKIPPED: the tests of free-threaded Python, because python3.14t is not installed"
endif

test-js-memory: $(if $(NODE),examples-js)
ifdef NODE
	cd js && DEEP=1 $(node-test) test/memory.test.js
else
	@echo "SKIPPED: the tests of the npm package, because Node.js is not installed"
endif

# The tests of JavaScript with the release build that users get, and a longer memory test.
test-js-deep: $(if $(NODE),js recordings)
ifdef NODE
	cd js && DEEP=10 $(isolated) npm -s test
	cd js && $(node-test) test/package.test.js
else
	@echo "SKIPPED: the tests of the npm package, because Node.js is not installed"
endif

# All tests on the fallback, more of them on the browser module, and every browser and bundler.
test-wasm-deep: $(if $(WASM),wasm js recordings extension)
ifneq ($(WASM),)
	$(WASM_CARGO) clippy -q -p plasmid-js --target $(WASM_TARGET) -- -D warnings
	$(call test-on-wasm,$(all-on-wasm) wasm/module)
	$(call test-on-wasm,changes follow invalid-json push,BUNDLE=1)
	cd js && DEEP=1 $(node-test) test/wasm/package.test.js test/*.browser.test.js
else
	@echo 'SKIPPED: the tests of the browser module. To run them, $(wasm-fix)'
endif

# The same tests with the race detector. Then with all checks of pointers and the profiler's
# signals, once with the collector before every call. Collections are cheaper on one core.
test-go-deep: $(go-needs)
ifneq ($(go-version),)
	$(call go-tests,-race)
	@mkdir -p target/go
	$(go-static) GOEXPERIMENT=cgocheck2 MALLOC_PERTURB_=165 MallocScribble=1 $(isolated) $(GO) test \
		-tags plasmid_static,plasmid_collect -ldflags=-s -count=1 -vet=off -short -cpu 1 \
		-o ../target/go/collect.test -cpuprofile ../target/go/collect.prof .
	$(go-static) GOEXPERIMENT=cgocheck2 $(isolated) $(GO) test $(go-flags) -count=1 -vet=off \
		-o ../target/go/signals.test -cpuprofile ../target/go/signals.prof .
else
	@echo "SKIPPED: the tests of the Go package, because Go 1.24 or later is not installed"
endif

##@ Longer searches and other platforms

SOAK_SECONDS ?= 3600

soak: $(chaos-needs) ## Runs the chaos test with fresh seeds for an hour
	$(BIN)/python tests/chaos/run.py soak $(SOAK_SECONDS)

soak-simulation: engine-program ## Simulates more seeds, and faults in 1,000 nodes
	DEEP=1 SIMULATION_SCALE=2 $(isolated) $(engine-tests) simulation
	DEEP=2 $(isolated) $(engine-tests) a_thousand_nodes_survive

# `make fuzz` runs each target for 15 minutes. `make fuzz-message` runs only that target.
# `make fuzz-corpus` saves the inputs found in tests/corpus, where `make test` replays them.
FUZZ_SECONDS ?= 900
fuzz_targets := message stream file calls ring values gossiper
cargo_fuzz := $(or $(shell command -v cargo-fuzz),$(CURDIR)/target/tools/bin/cargo-fuzz)

.PHONY: fuzz fuzz-corpus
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
.PHONY: check-platforms test-windows

# macOS also stands for ARM64.
PLATFORMS ?= x86_64-pc-windows-gnu aarch64-apple-darwin
platform_crates := -p plasmid -p plasmid-cli -p plasmid-ffi -p plasmid-python -p plasmid-js
has-target = $(wildcard $(shell rustc --print target-libdir --target $(1) 2>/dev/null))

# With the GNU toolchain, napi-rs demands this file. js/build.rs explains why it can be empty.
platform_libnode := $(CURDIR)/target/libnode
platform_variables := LIBNODE_PATH=$(platform_libnode) PYO3_CROSS_PYTHON_VERSION=3.11

$(platform_libnode)/libnode.dll:
	@mkdir -p $(@D)
	@printf '!<arch>\n' > $@

platform_targets = $(foreach one,$(PLATFORMS),$(if $(call has-target,$(one)),$(one)))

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
