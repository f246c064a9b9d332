# Checks for other platforms than this one. The Makefile of the repository includes this file.
# docs/platforms.md has the results.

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
check-platforms: $(platform_libnode)/libnode.dll
	@for one in $(filter-out $(platform_targets),$(PLATFORMS)); do \
		echo "SKIPPED: the check for $$one. To run it: rustup target add $$one"; done
	$(if $(strip $(platform_targets)),$(platform_variables) $(CARGO) clippy -q $(platform_crates) \
		$(foreach one,$(platform_targets),--target $(one) \
			--config 'target.$(one).zstd.rustc-link-lib=[]') -- -D warnings)

# ONLY="rust programs python node" selects parts.
test-windows: $(platform_libnode)/libnode.dll
	@$(platform_variables) CARGO="$(CARGO)" sh tests/windows/run.sh $(ONLY)
