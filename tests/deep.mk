# `make test-deep` runs the slow tests: more random schedules, more power cuts, larger fleets,
# and the C tests under valgrind and with forced panics. The Makefile of the repository includes this file.
#
# tests/README.md explains the variables. `make test-deep SEED=2` generates different schedules.

.PHONY: test-deep test-random test-power test-fleets test-nodes test-c-deep test-python-deep soak
test-deep: test-random test-power test-fleets test-nodes test-c-deep test-python-deep test-js-deep \
	test-wasm-deep test-go-deep
	@echo "make test-deep: everything passed"

# These are the programs of `make test`. A single package would have other features, and so would
# compile again.
tests := $(CARGO) test -q --workspace

# SEARCH is the percentage of the random seeds to try.
SEARCH ?= 100
share = $$(( ($(1) * $(SEARCH) + 99) / 100 ))

test-random:
	RUNS=$(call share,6000) $(tests) --test convergence copies::
	RUNS=$(call share,10000) $(tests) --test convergence long_schedules::
	RUNS=$(call share,700) $(tests) --test convergence large_rounds::
	RUNS=$(call share,5000) $(tests) --test convergence the_newest_write
	RUNS=$(call share,2000) $(tests) --test hostile_peers no_hostile_message
	RUNS=$(call share,500) $(tests) --test following random
	DEEP=1 $(tests) --test model_check
	FUZZ=$(call share,6) $(tests) --test fuzz
	DIFFERENCES=$(call share,500000) $(tests) --lib sketch::peel

test-power:
	RUNS=1000 $(tests) --test durable nothing_acknowledged
	RUNS=250 $(tests) --test durable nothing_lost
	KILLS=1000 CUTS=300 $(tests) --features plasmid-tests/fuse --test crash

test-fleets:
	DEEP=1 $(tests) --test fleets

# Nodes with network faults and stopped processes: first simulated ones, then real ones. The real ones
# run sequentially, because some of them need an idle machine.
test-nodes:
	DEEP=1 $(tests) --lib -- hundred_nodes a_thousand_nodes
	SEED=3 SIMULATION_SCALE=2 $(tests) --lib -- thirty_nodes_survive pauses_and_latency
	SIMULATION_SCALE=$(call share,15) $(tests) --lib deployment_tests
	FAULT=10 $(tests) --test nodes -- --test-threads=1

# More seeds, and a fault in 1,000 simulated nodes. Then the real nodes again, with faults that last
# two minutes.
soak:
	DEEP=1 SIMULATION_SCALE=2 $(tests) --lib simulation
	DEEP=2 $(tests) --lib a_thousand_nodes_survive
	FAULT=120 $(tests) --test nodes -- --test-threads=1

# The C tests under valgrind and with forced panics, and the recordings with a file for every host.
# Also the examples in every standard, and a library for musl, which takes a release build.
# The names select these tests, because `make test` has run the others.
# They run one after the other, because valgrind needs a whole processor for programs with threads.
test-c-deep:
	$(CARGO) test -q -p plasmid-ffi --features deep-tests -- --test-threads=1 \
		valgrind a_panic_becomes in_c_with_files musl every_way

test-python-deep: extension $(VENV)/checked
	$(BIN)/python -m pytest -q -m deep
