# The tests and linters. tests/README.md describes them and their variables.
#
# A suite is a target that runs one kind of tests. Its prerequisites build and download, because the
# tests themselves have no network. Targets such as `test` are lists of suites.

# Runs the suites $(1) beside each other, also after a failure, and then lists the skips.
run-suites = tools/make/report $@ $(MAKE) $(overlap) --keep-going $(1)

# In each list, the longest suites come first, so that the processors finish together.
suites := test-rust-programs test-rust-simulation test-python test-js test-go test-wasm test-demo docs
long-suites := test-real-nodes test-simulations test-random test-power test-go-deep \
	test-python-deep test-fleets test-loom check-platforms
deep-suites := test-dist-native test-c-deep test-wasm-deep test-js-deep $(long-suites)
compat-parts := python c js rust cluster stored browser go demo fleet directories command agent

.PHONY: check test test-compat test-long test-deep quick lint test-rust test-nodes test-page soak
.PHONY: $(suites) $(deep-suites)

##@ Checking a change

quick: export CARGO_INCREMENTAL := 1
quick: ## Runs the fastest checks, for use after each edit
	$(CARGO) fmt --check
	$(CARGO) clippy -q -p plasmid-core -- -D warnings
	$(unoptimised) $(CARGO) test -q -p plasmid-core --lib
	$(unoptimised) $(CARGO) test -q -p plasmid-tests --test transcripts --test tidy

check: ## Runs the tests and linters for Rust and C. It needs no pip, npm or Go
	@+$(call run-suites,check-rust)

test: ## Runs the tests for all languages
	@+$(call run-suites,$(suites))

test-compat: ## Checks that the programs, nodes and files of earlier releases still work
	@+$(call run-suites,$(addprefix compat-,$(or $(ONLY),$(compat-parts))))

# The long tests of the bindings are worth an optimised build.
test-long: ## Runs the slow tests that fit into CI
	@+$(call run-suites,$(long-suites) SEARCH=25 unoptimised=)

test-deep: ## Runs all slow tests
	@+$(call run-suites,$(deep-suites) unoptimised=)

##@ Single suites

.PHONY: check-rust lint-rust test-programs bare-metal-target recordings agent-page

# All suites select the same packages. A single one would have other features, and so would compile
# again. The crates of Python and JavaScript have no tests in Rust.
rust-packages := --workspace --exclude plasmid-python --exclude plasmid-js
cargo-test := env RUSTC_WRAPPER=$(or $(RUSTC_WRAPPER),$(CURDIR)/tools/make/rustc) \
	$(CARGO) test -q $(rust-packages)
tests = $(isolated) $(cargo-test)

# The long suites run the tests with these names.
large-simulations := hundred_nodes a_thousand_nodes
slow-simulations := thirty_nodes pauses_and_latency a_thousand_dead faults_without_pushes
long-rust-tests := $(large-simulations) $(slow-simulations) when_the_power_fails \
	network_faults:: overload:: restart::
not-long := $(addprefix --skip=,$(long-rust-tests))

# The demo's build comes first, because it would replace the C library under the running tests.
test-programs: | examples-cargo
	$(cargo-test) --no-run

# Without this target, a test of the core says that it is skipped.
bare-metal-target:
	@rustup -q target add thumbv7m-none-eabi || true

test-rust: test-rust-programs test-rust-simulation ## Rust and C

test-rust-programs: test-programs bare-metal-target
	$(tests) --no-fail-fast -- $(not-long) --skip=simulation::

# The simulation never waits, so it fills the pauses of the other suites.
test-rust-simulation: test-programs
	$(tests) --lib -- $(not-long) simulation::

clippy = $(CARGO) clippy -q $(1) --all-targets \
	--features plasmid-tests/fuse,plasmid-ffi/deep-tests -- -D warnings

lint-rust:
	$(CARGO) fmt --check
	$(CARGO) fmt --check --manifest-path benches/peers/rust/Cargo.toml
	$(CARGO) fmt --check --manifest-path fuzz/Cargo.toml
	RUSTDOCFLAGS="-D warnings" $(CARGO) doc -q --no-deps -p plasmid-core -p plasmid -p plasmid-ffi

check-rust: lint-rust bare-metal-target
	$(call clippy,$(rust-packages))
	$(cargo-test) --no-run
	$(tests) --no-fail-fast -- $(not-long)

lint: lint-rust $(VENV)/checked ## rustfmt, clippy, rustdoc and ruff, which `make test` leaves out
	$(call clippy,--workspace)
	$(BIN)/ruff check && $(BIN)/ruff format --check

test-python: extension $(VENV)/checked ## Python. ONLY=FILE selects tests
	$(BIN)/python -m mypy && $(BIN)/python -m mypy.stubtest plasmid \
		--allowlist python/tests/stubtest.txt
	$(isolated) $(BIN)/python -m pytest -q $(ONLY)

test-demo: examples extension
	$(isolated) $(BIN)/python examples/demo/run.py --plain --pause 0

recordings: test-programs
	target/debug/record target/recordings

# The page of `plasmid agent` is checked with the tools of the npm package.
agent-page: js/node_modules test-programs
	cd js && npx tsc -p ../cli/page && npx prettier --check ../cli/page

# This uses the debug build of the demo, because a release build takes two minutes.
js-needs := $(if $(NODE),js-types recordings agent-page)
test-js: $(if $(NODE),examples-js) $(js-needs) ## JavaScript. ONLY=FILE selects tests
ifdef NODE
	cd js && npx tsc -p browser && npx tsc -p ../docs/playground && npm run -s lint
	cd js && $(isolated) $(if $(ONLY),node --test ../$(ONLY),npm -s test)
else
	@echo "SKIPPED: the tests of the npm package, because Node.js is not installed"
endif

# On WebAssembly, all files of tests run except these. All their tests need a node, or they run
# elsewhere. js/test/wasm/native-only.js lists the single tests that do not apply.
not-on-wasm := environment exit generated node package page runtimes start %.browser
all-on-wasm := $(filter-out $(not-on-wasm),$(basename $(basename $(notdir \
	$(wildcard js/test/*.test.js)))))

node-test = $(isolated) node --test --test-reporter=spec

# Runs the files of tests $(1), with the variables $(2).
test-on-wasm = cd js && $(2) NODE_OPTIONS='--no-addons --require "$(CURDIR)/js/test/wasm/setup.js"' \
	$(node-test) --test-timeout=300000 $(1:%=test/%.test.js)

test-wasm: $(if $(WASM),wasm js-types recordings) ## The browser module, in Node.js and Chromium
ifneq ($(WASM),)
	cd js && $(node-test) test/wasm/package.test.js
	$(call test-on-wasm,recordings original wasm/module,BUNDLE=1)
	$(call test-on-wasm,host changes follow)
else
	@echo 'SKIPPED: the tests of the browser module. To run them, $(wasm-fix)'
endif

go-programs := ../examples/member.go ../examples/demo/process.go ../tests/compat/programs/go_api.go
go-needs := $(if $(go-version),examples-cargo recordings)

# Everything uses -race, so that Go compiles its standard library only once.
test-go: $(go-needs) ## Go. ONLY=TestName selects tests
ifneq ($(go-version),)
	@wrong=$$($$($(GO) env GOROOT)/bin/gofmt -l go examples benches/peers/go tests/compat) \
		&& test -z "$$wrong" || { echo "Run gofmt -w on: $$wrong" >&2; exit 1; }
	rm -f target/examples/member_go
	$(go-static) $(GO) build -race $(go-flags) -o ../target/examples/member_go ../examples/member.go
	$(go-static) $(isolated) $(GO) test -race $(go-flags) -count=1 -vet=off -run='$(ONLY)' . \
		-member=../target/examples/member_go
	$(go-static) sh -ec 'for code in . $(go-programs); do \
		$(GO) vet -race -tags plasmid_static $$code; done'
	$(go-static) $(GO) -C ../benches/peers/go vet -race -tags plasmid_static .
else
	@echo "SKIPPED: the tests of the Go package, because Go 1.24 or later is not installed"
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

test-random: test-programs
	RUNS=$(call share,6000) $(tests) --test convergence copies::
	RUNS=$(call share,10000) $(tests) --test convergence long_schedules::
	RUNS=$(call share,700) $(tests) --test convergence large_rounds::
	RUNS=$(call share,5000) $(tests) --test convergence the_newest_write
	RUNS=$(call share,2000) $(tests) --test hostile_peers no_hostile_message
	RUNS=$(call share,500) $(tests) --test following random
	DEEP=1 $(tests) --test model_check
	FUZZ=$(call share,6) $(tests) --test fuzz
	DIFFERENCES=$(call share,500000) $(tests) --lib sketch::peel

test-power: test-programs
	RUNS=1000 $(tests) --test durable nothing_acknowledged
	RUNS=250 $(tests) --test durable nothing_lost
	KILLS=1000 CUTS=300 $(tests) --features plasmid-tests/fuse --test crash

test-loom:
	$(CARGO) fmt --check --manifest-path tests/loom/Cargo.toml
	$(CARGO) clippy -q --manifest-path tests/loom/Cargo.toml --all-targets -- -D warnings
	$(CARGO) test -q --manifest-path tests/loom/Cargo.toml

# The agent's page in Chromium, also behind nginx.
test-page: $(if $(WASM),examples-js test-programs wasm)
ifneq ($(WASM),)
	cd js && $(node-test) test/page.browser.test.js test/proxy.browser.test.js
else
	@echo 'SKIPPED: the tests of the page. To run them, $(wasm-fix)'
endif

test-fleets: test-programs
	DEEP=1 $(tests) --test fleets

test-simulations: test-programs
	DEEP=1 $(tests) --lib -- $(large-simulations) --skip=a_thousand_nodes_survive
	SIMULATION_SCALE=$(call share,3) $(tests) --lib -- $(slow-simulations)
	SIMULATION_SCALE=$(call share,15) $(tests) --lib -- deployment_tests fleets_keep_all_rules

# Real processes, with network faults and pauses.
test-real-nodes: test-programs
	FAULT=10 $(tests) --test nodes -- --test-threads=1

test-nodes: test-simulations test-real-nodes

# The C tests under valgrind and with forced panics, and the recordings with a file for every host.
# Also the examples in every standard, and a library for musl, which takes a release build.
# They run one after the other, because valgrind needs a whole processor for programs with threads.
test-c-deep: test-programs
	@rustup -q target add x86_64-unknown-linux-musl || true
	$(tests) --features plasmid-ffi/deep-tests --test c_abi -- --test-threads=1 \
		valgrind a_panic_becomes in_c_with_files musl every_way

test-python-deep: extension $(VENV)/served
	$(isolated) $(BIN)/python -m pytest -q -m deep

# The tests of JavaScript with the release build that users get, and a longer memory test.
test-js-deep: $(if $(NODE),js) $(js-needs)
ifdef NODE
	cd js && DEEP=1 $(isolated) npm -s test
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

# The same tests with the collector before every call, with all checks of pointers, and with the
# profiler's signals. Collections are much cheaper on one core. The second run is at full speed.
test-go-deep: $(go-needs)
ifneq ($(go-version),)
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

soak: test-programs ## Simulates more seeds and 1,000 nodes, and runs real faults of two minutes
	DEEP=1 SIMULATION_SCALE=2 $(tests) --lib simulation
	DEEP=2 $(tests) --lib a_thousand_nodes_survive
	FAULT=120 $(tests) --test nodes -- --test-threads=1

# `make fuzz` runs each target for 15 minutes. `make fuzz-message` runs only that target.
# `make fuzz-corpus` saves the inputs found in tests/corpus, where `make test` replays them.
FUZZ_SECONDS ?= 900
fuzz_targets := message stream file calls ring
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

# docs/install.md has the results for other platforms.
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
