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
# pip compiles no modules, so Python must be able to cache those that it imports.
unexport PYTHONDONTWRITEBYTECODE
# All programs share one target directory, so that nothing is built twice.
export CARGO_TARGET_DIR := $(CURDIR)/target
export VIRTUAL_ENV := $(VENV)
# The backend in python/backend calls maturin.
export MATURIN_NO_MISSING_BUILD_BACKEND_WARNING := 1

# Runs a command in a network namespace of its own, if the system allows that.
isolated := $(CURDIR)/tools/make/isolated

# The recipe of a target that cannot run on this machine.
skip = @echo 'SKIPPED: $@ needs $(1)'
NODE := $(shell command -v node)

# The flags with which an inner make overlaps its targets. Without namespaces, their nodes would
# share ports, so they run one after the other. Cargo and CMake do not inherit the job server.
JOBS ?= 3
overlap = $(if $(and $(filter output-sync,$(.FEATURES)),$(shell tools/make/isolated)),\
	-j$(JOBS) --output-sync --eval='unexport MAKEFLAGS MFLAGS') --no-print-directory

##@ Building

all: ## Builds the C library and the command. This is the default

clean: ## Removes the build outputs and .venv
	rm -rf target .venv

help: ## Prints this list
	@awk -F ':.*## ' '/^##@ / { print "\n" substr($$0, 5) } \
		NF == 2 && /^[a-z]/ { printf "  %-18s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

# Creates a virtual environment. Each one names its requirements as prerequisites.
%/installed: tools/make/venv
	tools/make/venv '$(PYTHON)' $(@D)
	$(@D)/bin/python $(PIP) -r $(filter %.txt,$^)
	touch $@

rules := ffi/install.mk $(patsubst %,tools/make/%.mk,rust python js go demo tests search release bench)
include $(rules)

# No target with a plain name is a file.
.PHONY: $(shell sed -n 's/^\([a-z][a-z -]*[a-z]\):.*/\1/p' Makefile $(rules))
