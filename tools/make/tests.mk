# The lists of suites, and the suites that span languages. tests/README.md describes them.
#
# A suite is a target that runs one kind of tests. Its prerequisites build and download, because the
# tests themselves have no network.

# In each list, the longest suites come first, so that the processors finish together.
suites := test-rust test-python test-js test-go test-demo
mac-suites := test-python-mac test-js-mac
slow-suites := test-chaos test-python-deep $(mac-suites) test-wasm test-free-threaded test-go-deep \
	test-page test-js-memory test-loom test-oldest-python test-oldest-js check-platforms docs
long-suites := test-rust-long $(slow-suites)
deep-suites := test-rust-deep test-model test-dist-native test-wasm-deep test-js-deep $(slow-suites)
compat-parts := examples cluster frozen stored browser directories socket_io totals gossipers \
	command agent messages names fleet
linters := lint-rust lint-python lint-js lint-go

# Runs the suites $(1) beside each other, also after a failure. $(2) has further variables.
# `make -n` only prints their commands.
is-dry := $(findstring n,$(firstword -$(MAKEFLAGS)))
run-suites = $(if $(is-dry),$(MAKE) $(1),tools/make/report $@ '$(1)' $(MAKE) $(overlap)) $(2)

include tools/make/report.mk

##@ Checking a change

setup: $(VENV)/checked recordings $(if $(NODE),examples-js js/node_modules)
setup: extension ## Builds what `pytest` and `npm test` need

quick: ## Runs the fastest checks, for use after each edit
	$(CARGO) fmt --check
	$(CARGO) clippy -q -p plasmid-core -- -D warnings
	$(CARGO) test -q -p plasmid-core --lib
	$(CARGO) test -q --test behaviour -- transcripts:: tidy::

check: ## Runs the tests and linters for Rust and C. It needs no pip, npm or Go
	@+$(call run-suites,test-rust lint-rust,NODE=)

test: ## Runs the tests for all languages
	@+$(call run-suites,$(suites))

lint: ## Runs the formatters, linters and type checkers for all languages
	@+$(call run-suites,$(linters))

test-compat: ## Checks the programs and peers of the release, and the files of all releases
	@+$(call run-suites,$(addprefix compat-,$(or $(ONLY),$(compat-parts))))

test-long: ## Runs the slow tests that fit into CI
	@+$(call run-suites,$(long-suites))

# Many of these suites mostly wait. In one run, the others use the processors meanwhile.
test-ci: ## Runs lint, test-compat and test-long together, as CI does after `make test`
	@+$(call run-suites,$(compat-parts:%=compat-%) $(linters) $(long-suites))

test-deep: ## Runs all slow tests, and test-compat
	@+$(call run-suites,$(deep-suites) $(compat-parts:%=compat-%))

like-a-mac := $(CURDIR)/tools/make/like-a-mac
can-imitate := $(shell $(like-a-mac))

test-like-a-mac: ## Runs the tests of Python and JavaScript in an imitation of a Mac
	@+$(call run-suites,$(mac-suites))

# On Linux, these tests need /proc: one runs Cargo, and one must tell that it was not forked.
need-proc := test_package.py::test_pip_finds_the_package test_workers.py::test_the_program_keeps_its

# This leaves out the tests that need Linux or /proc. `make test` runs them.
test-python-mac: $(if $(can-imitate),extension $(VENV)/checked recordings)
ifneq ($(can-imitate),)
	$(like-a-mac) $(BIN)/python -m pytest -q -m 'not deep and not linux' \
		$(need-proc:%=--deselect python/tests/%) $(ONLY)
else
	$(call skip,the namespaces of Linux)
endif

test-js-mac: $(if $(and $(can-imitate),$(NODE)),examples-js js/prebuilt/msgpack.cjs recordings)
ifneq ($(and $(can-imitate),$(NODE)),)
	cd js && NODE_OPTIONS='--require $(CURDIR)/js/test/like-a-mac.js' $(like-a-mac) npm -s test
else
	$(call skip,Node.js and the namespaces of Linux)
endif

# This is empty in a tarball, in a shallow clone, and on other systems.
can-compat := $(and $(filter Linux,$(plasmid_host)),$(wildcard .git),\
	$(filter false,$(shell git rev-parse --is-shallow-repository 2>/dev/null)))

# tests/compat/README.md describes the parts of `make test-compat`.
compat-release: examples test-programs extension $(VENV)/checked $(if $(NODE),js-types wasm)
	$(CARGO) fetch -q --locked
	$(BIN)/python tests/compat/prepare.py

# Writes the archive of the release. The build needs the network, and the nodes must have none.
freeze: $(VENV)/checked
	cd tests/compat && $(BIN)/python freeze.py build
	cd tests/compat && $(isolated) $(BIN)/python freeze.py write

# A busy machine can fail this part, so it waits for the others.
compat-fleet: | $(filter-out compat-fleet,$(notdir $(MAKECMDGOALS)))

$(compat-parts:%=compat-%): compat-%: $(if $(can-compat),compat-release)
ifneq ($(can-compat),)
	cd tests/compat && CARGO_NET_OFFLINE=true $(isolated) $(BIN)/python -m pytest test_$*.py
else
	$(call skip,Linux and the whole git history)
endif

# Without the git history, the chaos test says that it skips the last release.
chaos-needs := extension test-programs $(VENV)/checked $(if $(can-compat),compat-release)

test-chaos: $(chaos-needs) ## Runs real processes under random faults
	$(BIN)/python -m pytest tests/chaos
	$(isolated) $(BIN)/python tests/chaos/run.py ci

SOAK_SECONDS ?= 3600

soak: $(chaos-needs) ## Runs the chaos test with fresh seeds for an hour
	$(BIN)/python tests/chaos/run.py soak $(SOAK_SECONDS)
