# Builds and checks the npm package, with its native addon and its browser module.

##@ JavaScript

js: js-types | examples/node_modules/plasmid ## Builds the npm package, for `npm pack` in js/
	$(CARGO) build -q --release -p plasmid-js
	$(call install-addon,release)

examples-js: examples-cargo | examples/node_modules/plasmid
	$(call install-addon,debug)

js-types: js/node_modules js/prebuilt/msgpack.d.cts
	cd js && npx tsc

# The adapter for Socket.IO needs this library. With a copy, the package needs no registry.
js/prebuilt/msgpack.cjs: js/node_modules
	mkdir -p $(@D)
	(cd js/node_modules/@msgpack/msgpack && sed 's|^|// |' LICENSE && echo && \
		grep -v sourceMappingURL dist.umd/msgpack.js) > $@

# tsc reads this file instead of the copy.
js/prebuilt/msgpack.d.cts: js/prebuilt/msgpack.cjs
	echo "export * from '@msgpack/msgpack'" > $@

# Copies the addon to the path from which lib/addon.js loads it. `install` replaces the file instead
# of overwriting it, because running programs may still have the old one mapped.
install-addon = mkdir -p js/prebuilt && \
	install $(CARGO_TARGET_DIR)/$(1)/$(addon-file) \
		js/prebuilt/$$(node -p 'require("./js/lib/addon.js").platformName()').node
addon-file = $(strip $(if $(filter Windows_NT,$(OS)),plasmid_js.dll,\
	libplasmid_js.$(if $(filter Darwin,$(plasmid_host)),dylib,so)))

# With this link, `import 'plasmid'` in the examples finds the package.
examples/node_modules/plasmid:
	mkdir -p $(@D) && ln -s ../../js $@

# Compilers and linters, for development. The package itself needs none of them.
js/node_modules: js/package.json js/package-lock.json
	cd js && npm ci --no-audit --no-fund --loglevel=error
	touch $@

node-test := $(isolated) node --test --test-reporter=spec --test-timeout=1800000

ifdef NODE
setup test-js test-oldest-js: js/prebuilt/msgpack.cjs

test-js: examples-js js/node_modules recordings ## Runs its tests. ONLY=FILE selects some
	cd js && $(if $(ONLY),$(node-test) ../$(ONLY),$(isolated) npm -s test)

test-js-memory: examples-js
	cd js && DEEP=1 $(node-test) test/memory.test.js

# The tests of JavaScript with the release build that users get, and a longer memory test.
test-js-deep: js recordings
	cd js && DEEP=10 $(isolated) npm -s test
	cd js && $(node-test) test/package.test.js

test-oldest-js: examples-js
	npm install --prefix target/oldest --no-audit --no-fund --loglevel=error -E \
		socket.io@4.7.5 socket.io-client@4.7.5 socket.io-adapter@2.5.5
	rm -rf target/oldest/js && mkdir target/oldest/js
	cp -R $(addprefix js/,lib prebuilt test package.json) target/oldest/js
	$(node-test) target/oldest/js/test/socket.io.test.js

lint-js: js-types
	cd js && npx tsc -p browser && npx tsc -p ../docs/playground && npx tsc -p ../cli/page
	cd js && npm run -s lint && npx prettier --check ../cli/page
else
test-js test-js-memory test-js-deep test-oldest-js lint-js:
	$(call skip,Node.js)
endif

# Another toolchain can build the module: make wasm WASM_CARGO=/opt/rust/bin/cargo
WASM_CARGO  ?= $(CARGO)
WASM_RUSTC  ?= $(if $(findstring /,$(WASM_CARGO)),$(dir $(WASM_CARGO)))rustc
WASM_TARGET := wasm32-unknown-unknown
wasm-library := $(shell $(WASM_RUSTC) --print target-libdir --target $(WASM_TARGET) 2>/dev/null)
# This is empty if the module cannot be built.
WASM := $(and $(NODE),$(wildcard $(wasm-library)))
wasm-needs := Node.js and "rustup target add $(WASM_TARGET)"

# On WebAssembly, all files of tests run except these. All their tests need a node, or they run
# elsewhere. js/test/wasm/native-only.js lists the single tests that do not apply.
not-on-wasm := environment exit generated node package page runtimes socket.io start udp \
	%.browser
all-on-wasm := $(filter-out $(not-on-wasm),$(basename $(basename $(notdir \
	$(wildcard js/test/*.test.js)))))

# Runs the files of tests $(1), with the variables $(2).
test-on-wasm = cd js && $(2) NODE_OPTIONS='--no-addons --require "$(CURDIR)/js/test/wasm/setup.js"' \
	$(node-test) $(1:%=test/%.test.js)

ifdef WASM
wasm: js/node_modules ## Builds the browser module into js/dist
	RUSTC=$(WASM_RUSTC) $(WASM_CARGO) build -q -p plasmid-js --target $(WASM_TARGET) --profile wasm
	node js/browser/build.js $(CARGO_TARGET_DIR)/$(WASM_TARGET)/wasm/plasmid_js.wasm

test-wasm: wasm js-types examples-js recordings ## Tests the browser module, and the package
	cd js && $(node-test) test/package.test.js test/wasm/package.test.js
	$(call test-on-wasm,recordings original wasm/module,BUNDLE=1)
	$(call test-on-wasm,host changes follow gossiper)

# The agent's page in Chromium, also behind nginx.
test-page: examples-js test-programs wasm
	cd js && $(node-test) test/page.test.js test/proxy.browser.test.js

# All tests on the fallback, more of them on the browser module, and every browser and bundler.
test-wasm-deep: wasm js recordings extension
	$(WASM_CARGO) clippy -q -p plasmid-js --target $(WASM_TARGET) -- -D warnings
	$(call test-on-wasm,$(all-on-wasm) wasm/module)
	$(call test-on-wasm,changes follow invalid-json push,BUNDLE=1)
	cd js && DEEP=1 $(node-test) test/wasm/package.test.js test/*.browser.test.js
else
wasm test-wasm test-page test-wasm-deep:
	@rm -rf js/dist
	$(call skip,$(wasm-needs))
endif
