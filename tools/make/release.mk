# Builds the website and the packages of a release, and tests these packages. The packages need Linux.
#
# TARGETS=... selects among the targets in tools/release/targets.py, and PROFILE=dev builds faster.
# The tools and all intermediate files go into target/dist-build.

.PHONY: docs dist dist-native test-dist test-dist-packages test-dist-git test-dist-native

PROFILE ?= release
dist_tools := target/dist-build/tools
dist_python := $(dist_tools)/bin/python -u
dist_native := $(shell uname -m)-unknown-linux-gnu
site_tools := target/site-tools

$(dist_tools)/installed: tools/release/requirements.txt
$(site_tools)/installed: tools/site/requirements.txt
$(dist_tools)/installed $(site_tools)/installed:
	$(PYTHON) -m venv $(@D)
	$(@D)/bin/python $(PIP) -r $^
	touch $@

##@ Releases

docs: $(site_tools)/installed wasm ## Builds the guide into a website
	$(site_tools)/bin/python tools/site/build.py
	@echo "make docs: serve the site with: python3 -m http.server -d target/docs/site"

dist: $(dist_tools)/installed wasm js-types ## Builds the packages into target/dist
	$(dist_python) -m tools.release --profile $(PROFILE) $(TARGETS)

test-dist: test-dist-packages test-dist-git ## Installs and tests these packages, and a git URL

test-dist-packages: $(dist_tools)/installed
	$(dist_python) -m tests.distribution packages $(TARGETS)

test-dist-git: $(dist_tools)/installed
	$(dist_python) -m tests.distribution git

can-dist := $(and $(WASM),$(filter Linux,$(plasmid_host)))

dist-native: $(dist_tools)/installed wasm js-types
	$(dist_python) -m tools.release --no-verify $(dist_native)

test-dist-native: $(if $(can-dist),dist-native) ## Builds and tests the packages for this machine
ifneq ($(can-dist),)
	$(dist_python) -m tests.distribution packages --no-runtimes $(dist_native)
else
	@echo "SKIPPED: the tests of the packages, which need Linux, Node.js and $(WASM_TARGET)"
endif
