# Builds the website and the packages of a release, and tests these packages. The packages need Linux.
#
# TARGETS=... selects among the targets in tools/release/targets.py, and PROFILE=dev builds faster.
# The tools and all intermediate files go into target/dist-build.

PROFILE ?= small
dist_tools := target/dist-build/tools
dist_python := $(dist_tools)/bin/python -u
dist_native := $(shell uname -m)-unknown-linux-gnu
site_tools := target/site-tools

$(dist_tools)/installed: tools/release/requirements.txt
$(site_tools)/installed: tools/site/requirements.txt

##@ Releases

docs: $(site_tools)/installed wasm ## Builds the guide into a website
	$(site_tools)/bin/python tools/site/build.py
	@echo "make docs: serve the site with: python3 -m http.server -d target/docs/site"

dist: $(dist_tools)/installed wasm js-types ## Builds the packages into target/dist
	$(dist_python) -m tools.release --profile $(PROFILE) $(TARGETS)

# When pip installs from a shallow clone, git starts nested fetches without end.
whole-history:
	@test "$$(git rev-parse --is-shallow-repository)" = false || { \
		echo 'make test-dist needs a clone with the whole history: git fetch --unshallow' >&2; false; }

test-dist: whole-history $(dist_tools)/installed ## Installs and tests them, and a git URL
	$(dist_python) -m tests.distribution packages $(TARGETS)
	$(dist_python) -m tests.distribution git

ifneq ($(and $(WASM),$(filter Linux,$(plasmid_host))),)
test-dist-native: $(dist_tools)/installed wasm js-types ## Builds and tests this machine's packages
	$(dist_python) -m tools.release --no-verify $(dist_native)
	$(dist_python) -m tests.distribution packages --no-runtimes $(dist_native)
else
test-dist-native:
	$(call skip,Linux with $(wasm-needs))
endif
