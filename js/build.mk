# The npm package. `make js` builds it: afterwards, `npm pack` in js/ makes the file that users install.
# Without Node.js, its parts of `make test` and `make demo` are skipped.

.PHONY: js test-js test-js-deep

NODE := $(shell command -v node)

js: js/node_modules | examples/node_modules/plasmid
	$(CARGO) build -q --release -p plasmid-js
	$(call install-binary,release)
	cd js && npx tsc

# The file that lib/native.js loads on this platform. `install` puts a new file in the place of the old
# one, which running programs still use.
install-binary = mkdir -p js/prebuilt && \
	install target/$(1)/libplasmid_js.$(if $(filter Darwin,$(shell uname)),dylib,so) \
		js/prebuilt/$$(node -p 'process.platform + "-" + process.arch').node

# With this link, `import 'plasmid'` in the examples finds the package.
examples/node_modules/plasmid:
	mkdir -p $(@D) && ln -s ../../js $@

# Compilers and linters, for development. The package itself needs none of them.
js/node_modules: js/package.json js/package-lock.json
	cd js && npm ci --no-audit --no-fund --loglevel=error
	touch $@

ifdef NODE
test-js: js
	$(CARGO) run -q -p plasmid-tests --bin record -- target/recordings
	cd js && npm run -s lint && npm -s test

test-js-deep: js
	cd js && DEEP=1 node --test test/memory.test.js
else
test-js test-js-deep:
	@echo "SKIPPED: the tests of the npm package, because Node.js is not installed"
endif
