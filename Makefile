# `make help` lists the targets. Tools and build outputs go into .venv, js/node_modules and target.

# Make would split such a path, and then write into another directory. These targets use no path.
ifneq ($(and $(word 2,$(CURDIR)),$(filter-out clean command help quick,$(or $(MAKECMDGOALS),all))),)
$(error Move the clone to a path without spaces. It is in "$(CURDIR)")
endif

CARGO  ?= cargo
PYTHON ?= python3
VENV   := $(CURDIR)/.venv
BIN    := $(VENV)/bin
PIP    := -m pip install -q --no-compile --disable-pip-version-check
# All programs share one target directory, so that nothing is built twice.
export CARGO_TARGET_DIR := $(CURDIR)/target
export VIRTUAL_ENV := $(VENV)
# The backend in python/backend calls maturin.
export MATURIN_NO_MISSING_BUILD_BACKEND_WARNING := 1

# The flag of Cargo for programs that run for a shorter time than the core would take to optimise.
unoptimised := --config=profile.dev.package.plasmid-core.opt-level=0

# Runs a command in a network namespace of its own, if the system allows that.
isolated = $(CURDIR)/tools/make/isolated $@

# The flags with which an inner make overlaps its targets. Without namespaces, their nodes would
# share ports, so they run one after the other. Cargo and CMake do not inherit the job server.
JOBS ?= 3
overlap = $(if $(and $(filter output-sync,$(.FEATURES)),$(shell tools/make/isolated)),\
	-j$(JOBS) --output-sync --eval='unexport MAKEFLAGS MFLAGS') --no-print-directory

.PHONY: all help demo clean

##@ Building and trying

all: ## Builds the C library and the command. This is the default

demo: ## Runs a cluster in up to six languages
	@echo "Building the demo. The first time, this takes a minute or two."
	@mkdir -p target/logs
	@$(MAKE) $(overlap) examples extension dev-flags=$(unoptimised) \
		> target/logs/demo.log 2>&1 || { cat target/logs/demo.log; false; }
	@$(BIN)/python examples/demo/run.py

clean: ## Removes the build outputs and .venv
	rm -rf target .venv

help: ## Prints this list
	@awk -F ':.*## ' '/^##@ / { print "\n" substr($$0, 5) } \
		NF == 2 && /^[a-z]/ { printf "  %-18s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

include ffi/install.mk
include tools/make/bindings.mk
include tools/make/release.mk
include tools/make/tests.mk
include tools/make/bench.mk
