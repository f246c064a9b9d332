# Builds the programs that `make demo` runs, into target/examples. The Makefile of the repository
# includes this file.
#
# Everything uses the dev profile, as the Python package and the tests do. So nothing is built twice.

.PHONY: examples examples-js
examples: target/examples/process_c target/examples/process_cpp target/examples/process_rs \
	$(if $(NODE),examples-js)

# This target always runs, because only Cargo can tell what is out of date.
.PHONY: examples-cargo
examples-cargo:
	@mkdir -p target/examples
	$(CARGO) build -q -p plasmid-ffi -p plasmid-examples $(if $(NODE),-p plasmid-js)

target/debug/libplasmid_ffi.a target/debug/demo_process: examples-cargo ;

examples-js: examples-cargo | examples/node_modules/plasmid
	$(call install-addon,debug)

target/examples/process_rs: target/debug/demo_process
	cp $< $@

# The programs are linked statically, so that they run from anywhere.
examples_flags := -Wall -Wextra -Wpedantic -Werror -Iinclude
examples_libs := target/debug/libplasmid_ffi.a -lpthread -ldl -lm

target/examples/process_c: examples/demo/process.c include/plasmid.h target/debug/libplasmid_ffi.a
	$(CC) -std=c11 $(examples_flags) $(CFLAGS) -o $@ $< $(LDFLAGS) $(examples_libs)

target/examples/process_cpp: examples/demo/process.cpp include/plasmid.h include/plasmid.hpp \
		target/debug/libplasmid_ffi.a
	$(CXX) -std=c++17 $(examples_flags) $(CXXFLAGS) -o $@ $< $(LDFLAGS) $(examples_libs)
