# Builds the packages for Python, JavaScript and Go, and the programs of the demo.

.PHONY: extension js js-types wasm examples examples-cargo examples-js

##@ Packages for other languages

extension: $(VENV)/installed ## Installs a debug build of the Python package into .venv
	$(BIN)/maturin develop -q $(dev-flags)

$(VENV)/installed: examples/demo/requirements.txt
	$(PYTHON) -m venv $(VENV)
	$(BIN)/python $(PIP) -r $<
	touch $@

# The demo needs no linters, so they come later. Only one job at a time can install into .venv.
$(VENV)/checked: python/requirements-dev.txt $(VENV)/installed | extension
	$(BIN)/python $(PIP) -r $<
	touch $@

$(VENV)/served: python/requirements-deep.txt $(VENV)/checked
	$(BIN)/python $(PIP) -r $<
	touch $@

# Without Node.js, `make test` and `make demo` skip the npm package.
NODE := $(shell command -v node)

js: js-types | examples/node_modules/plasmid ## Builds the npm package, for `npm pack` in js/
	$(CARGO) build -q --release -p plasmid-js
	$(call install-addon,release)

js-types: js/node_modules
	cd js && npx tsc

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

# Another toolchain can build the module: make wasm WASM_CARGO=/opt/rust/bin/cargo
WASM_CARGO  ?= $(CARGO)
WASM_RUSTC  ?= $(if $(findstring /,$(WASM_CARGO)),$(dir $(WASM_CARGO)))rustc
WASM_TARGET := wasm32-unknown-unknown
wasm-library := $(shell $(WASM_RUSTC) --print target-libdir --target $(WASM_TARGET) 2>/dev/null)
# This is empty if the module cannot be built.
WASM := $(and $(NODE),$(wildcard $(wasm-library)))
wasm-fix := $(if $(NODE),run "rustup target add $(WASM_TARGET)",install Node.js)

wasm: $(if $(WASM),js/node_modules) ## Builds the browser module into js/dist
ifneq ($(WASM),)
	RUSTC=$(WASM_RUSTC) $(WASM_CARGO) build -q -p plasmid-js --target $(WASM_TARGET) --profile wasm
	node js/browser/build.js $(CARGO_TARGET_DIR)/$(WASM_TARGET)/wasm/plasmid_js.wasm
else
	@rm -rf js/dist
	@echo 'SKIPPED: the npm package lacks its browser module. To build it, $(wasm-fix)' >&2
endif

# Without Go 1.24 or later, `make test` and `make demo` skip the Go package.
GO ?= go
go-version := $(shell $(GO) env GOVERSION 2>/dev/null | grep -E 'go1\.(2[4-9]|[3-9][0-9])')
# Some builds of Go have cgo off, or name a C compiler that is not installed.
go-env := CGO_ENABLED=1 CC="$(CC)" GOTOOLCHAIN=local GOWORK=off
# The programs link the library that `examples-cargo` has built. Debug information would make each
# link take seconds.
go-static := cd go && $(go-env) CGO_LDFLAGS="$(CURDIR)/target/debug/libplasmid_ffi.a"
go-flags := -tags plasmid_static -ldflags=-s

# The programs of the demo. The tests of the bindings use the same builds.
examples: target/examples/process_c target/examples/process_cpp $(if $(NODE),examples-js) \
	$(if $(go-version),target/examples/process_go)

# This target always runs, because only Cargo can tell what is out of date.
examples-cargo:
	@mkdir -p target/examples
	$(CARGO) build -q $(dev-flags) -p plasmid-ffi -p plasmid-examples $(if $(NODE),-p plasmid-js)
	install target/debug/demo_process target/examples/process_rs

target/debug/libplasmid_ffi.a: examples-cargo ;

examples-js: examples-cargo | examples/node_modules/plasmid
	$(call install-addon,debug)

# The programs are linked statically, so that they run from anywhere.
examples_flags := -Wall -Wextra -Wpedantic -Werror -Iinclude
examples_libs := target/debug/libplasmid_ffi.a -lpthread -ldl -lm

target/examples/process_c: examples/demo/process.c include/plasmid.h target/debug/libplasmid_ffi.a
	$(CC) -std=c11 $(examples_flags) $(CFLAGS) -o $@ $< $(LDFLAGS) $(examples_libs)

target/examples/process_cpp: examples/demo/process.cpp include/plasmid.h include/plasmid.hpp \
		target/debug/libplasmid_ffi.a
	$(CXX) -std=c++17 $(examples_flags) $(CXXFLAGS) -o $@ $< $(LDFLAGS) $(examples_libs)

# Go does not notice a new library, so these rules remove the old program first.
target/examples/process_go: examples/demo/process.go $(wildcard go/*.go go/*.h) \
		target/debug/libplasmid_ffi.a
	rm -f $@
	$(go-static) $(GO) build $(go-flags) -o ../$@ ../$<
