# The npm package. `make js` builds it, and `npm pack` in js/ creates the file that users install.
# Without Node.js, `make test` and `make demo` skip the package.

.PHONY: js js-types recordings test-js test-js-deep

NODE := $(shell command -v node)

js: js-types | examples/node_modules/plasmid
	$(release-addon)

js-types: js/node_modules
	cd js && npx tsc

release-addon = $(CARGO) build -q --release -p plasmid-js && $(call install-addon,release)

# Copies the addon to the path from which lib/addon.js loads it. `install` replaces the file instead
# of overwriting it, because running programs may still have the old one mapped.
install-addon = mkdir -p js/prebuilt && \
	install $(CARGO_TARGET_DIR)/$(1)/$(addon-file) \
		js/prebuilt/$$(node -p 'require("./js/lib/addon.js").platformName()').node
addon-file = $(strip $(if $(filter Windows_NT,$(OS)),plasmid_js.dll,\
	libplasmid_js.$(if $(filter Darwin,$(shell uname)),dylib,so)))

# With this link, `import 'plasmid'` in the examples finds the package.
examples/node_modules/plasmid:
	mkdir -p $(@D) && ln -s ../../js $@

# Compilers and linters, for development. The package itself needs none of them.
js/node_modules: js/package.json js/package-lock.json
	cd js && npm ci --no-audit --no-fund --loglevel=error
	touch $@

# In `make test`, the Rust tests have built these programs. A build of one package would have other
# features, and so would compile them again.
build-program = $(CARGO) build -q $(1)
test: build-program =
test-js-deep test-wasm-deep test-go-deep: build-program = $(CARGO) test -q --workspace --no-run

recordings:
	$(call build-program,-p plasmid-tests --bin record)
	target/debug/record target/recordings

ifdef NODE
# This uses the debug build of the demo, because a release build takes two minutes.
test-js: examples-js js/node_modules recordings
	cd js && npx tsc && npx tsc -p browser && npx tsc -p ../docs/playground && npm run -s lint
	cd js && $(if $(ONLY),node --test ../$(ONLY),npm -s test)

# The same tests with the release build that users get, and a longer memory test.
test-js-deep: js recordings
	cd js && DEEP=1 node --test $$(ls test/*.test.js | grep -v '\.browser\.')
# The page of `plasmid agent` is checked with the tools of this package.
.PHONY: agent-page
test-js test-js-deep: agent-page
agent-page: js/node_modules
	$(call build-program,-p plasmid-cli)
	cd js && npx tsc -p ../cli/page && npx prettier --check ../cli/page
else
test-js test-js-deep:
	@echo "SKIPPED: the tests of the npm package, because Node.js is not installed"
endif

# The browser module, and the WebAssembly file to which Node.js falls back. Both go into js/dist.
.PHONY: wasm test-wasm test-wasm-deep

# Another toolchain can build the module: make wasm WASM_CARGO=/opt/rust/bin/cargo
WASM_CARGO  ?= $(CARGO)
WASM_RUSTC  ?= $(if $(findstring /,$(WASM_CARGO)),$(dir $(WASM_CARGO)))rustc
WASM_TARGET := wasm32-unknown-unknown
wasm-library := $(shell $(WASM_RUSTC) --print target-libdir --target $(WASM_TARGET) 2>/dev/null)
# This is empty if the module cannot be built.
WASM := $(and $(NODE),$(wildcard $(wasm-library)))
wasm-fix := $(if $(NODE),run "rustup target add $(WASM_TARGET)",install Node.js)

# On WebAssembly, all files of tests run except these. All their tests need a node, or they run
# elsewhere. js/test/wasm/skipped.js lists the single tests that cannot run.
not-on-wasm := environment exit generated node package page start %.browser
all-on-wasm := $(filter-out $(not-on-wasm),$(basename $(basename $(notdir \
	$(wildcard js/test/*.test.js)))))

# Runs the files of tests $(1), with the variables $(2).
test-on-wasm = cd js && $(2) NODE_OPTIONS='--no-addons --require "$(CURDIR)/js/test/wasm/setup.js"' \
	node --test --test-timeout=300000 $(1:%=test/%.test.js)

ifneq ($(WASM),)
wasm: js/node_modules
	RUSTC=$(WASM_RUSTC) $(WASM_CARGO) build -q -p plasmid-js --target $(WASM_TARGET) --profile wasm
	node js/browser/build.js $(CARGO_TARGET_DIR)/$(WASM_TARGET)/wasm/plasmid_js.wasm

# The browser module in Node.js and in Chromium, and the fallback of Node.js.
test-wasm: wasm recordings
	cd js && node --test test/wasm/package.test.js
	$(call test-on-wasm,recordings original wasm/module,BUNDLE=1)
	$(call test-on-wasm,host changes follow)

# All tests on the fallback, more of them on the browser module, and every browser and bundler.
test-wasm-deep: wasm recordings js extension
	$(WASM_CARGO) clippy -q -p plasmid-js --target $(WASM_TARGET) -- -D warnings
	$(call test-on-wasm,$(all-on-wasm) wasm/module)
	$(call test-on-wasm,changes follow invalid-json push,BUNDLE=1)
	cd js && DEEP=1 node --test test/wasm/package.test.js test/*.browser.test.js
else
wasm:
	@rm -rf js/dist
	@echo 'SKIPPED: the npm package lacks its browser module. To build it, $(wasm-fix)' >&2

test-wasm test-wasm-deep:
	@echo 'SKIPPED: the tests of the browser module. To run them, $(wasm-fix)'
endif
