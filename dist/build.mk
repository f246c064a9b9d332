# The packages of a release. The Makefile of the repository includes this file. It needs Linux.
#
#   make dist [TARGETS=...] [PROFILE=dev]   builds the packages into target/dist
#   make test-dist [TARGETS=...]            installs and tests these packages, and a git URL
#   make test-dist-git                      installs from a git URL with pip, npm, cargo and CMake
#   make test-dist-native                   builds and tests the packages for this machine
#
# dist/targets.py lists the targets. The tools and all intermediate files go into target/dist-build.

.PHONY: dist test-dist test-dist-packages test-dist-git test-dist-native

PROFILE ?= release
dist_tools := target/dist-build/tools
dist_python := $(dist_tools)/bin/python -u
dist_native := $(shell uname -m)-unknown-linux-gnu

$(dist_tools)/installed: dist/requirements.txt
	$(PYTHON) -m venv $(dist_tools)
	$(dist_python) -m pip install -q --disable-pip-version-check -r $<
	touch $@

dist: $(dist_tools)/installed wasm js-types
	$(dist_python) -m dist --profile $(PROFILE) $(TARGETS)

test-dist: test-dist-packages test-dist-git

test-dist-packages: $(dist_tools)/installed
	$(dist_python) -m tests.distribution packages $(TARGETS)

test-dist-git: $(dist_tools)/installed
	$(dist_python) -m tests.distribution git

test-deep: test-dist-native

ifneq ($(and $(WASM),$(filter Linux,$(plasmid_host))),)
test-dist-native: $(dist_tools)/installed wasm js-types
	$(dist_python) -m dist --no-verify $(dist_native)
	$(dist_python) -m tests.distribution packages --no-runtimes $(dist_native)

# The slow tests of JavaScript use the addon of the package, which saves a release build.
ifneq ($(filter test-deep test-dist-native,$(MAKECMDGOALS)),)
js: test-dist-native
js: release-addon = $(call install-addon,dist-build/cargo/$(dist_native)/release)
endif
else
test-dist-native:
	@echo "SKIPPED: the tests of the packages, which need Linux, Node.js and $(WASM_TARGET)"
endif
