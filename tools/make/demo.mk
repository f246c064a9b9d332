# Builds and runs the demo. The tests of the bindings use the same builds.

##@ The demo

# The demo runs for a shorter time than the library would take to optimise.
unoptimised := $(patsubst %,--config=profile.dev.package.%.opt-level=0,plasmid plasmid-core)

demo: ## Runs a cluster in up to six languages
	@echo "Building the demo. The first time, this takes a minute or two."
	@mkdir -p target/logs
	@$(MAKE) $(overlap) examples extension dev-flags='$(unoptimised)' \
		> target/logs/demo.log 2>&1 || { cat target/logs/demo.log; false; }
	@$(BIN)/python examples/demo/run.py

test-demo: examples extension
	$(isolated) $(BIN)/python examples/demo/run.py --plain --pause 0

examples: target/examples/process_c target/examples/process_cpp $(if $(NODE),examples-js) \
	$(if $(go-version),target/examples/process_go)

# This target always runs, because only Cargo can tell what is out of date.
examples-cargo:
	@mkdir -p target/examples
	$(CARGO) build -q $(dev-flags) -p plasmid-ffi -p plasmid-examples $(if $(NODE),-p plasmid-js)
	install target/debug/demo_process target/examples/process_rs

target/debug/libplasmid_ffi.a: examples-cargo ;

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
