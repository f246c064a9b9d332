# Builds and runs the benchmarks. benches/README.md describes them.

benchmarks := delivery places messages totals keys calls node chitchat gossip paper size
bench-unknown = $(filter-out $(benchmarks),$(ONLY))
bench-program := target/release/bench
bench-prefix := $(CURDIR)/target/bench/prefix
bench-link := -I$(bench-prefix)/include -L$(bench-prefix)/lib -lplasmid \
	-Wl,--enable-new-dtags,-rpath,$(bench-prefix)/lib

.PHONY: $(addprefix bench/,$(benchmarks) program library extension peers)

##@ Benchmarks

# The benchmarks must never overlap. If one fails, the others still run.
bench: ## Runs the benchmarks. ONLY="keys paper" selects some
	$(if $(bench-unknown),$(error Unknown benchmark: $(bench-unknown). The names are: $(benchmarks)))
	@$(MAKE) -j1 -k --no-print-directory $(addprefix bench/,$(or $(ONLY),$(benchmarks)))

# Fails if a figure is over a tenth above benches/baseline.json. UPDATE=1 saves a new baseline.
bench-check: bench/size bench/program ## Compares sizes and counts of instructions with their baseline
	$(bench-program) check target/bench/sizes $(if $(UPDATE),update)

bench/delivery: bench/program bench/extension $(VENV)/benched \
		$(if $(NODE),js target/bench/node/installed)
	$(BIN)/python benches/delivery.py $(bench-program) $(PARTS)

bench/node: bench/program
	$(PYTHON) benches/membership.py $(bench-program) $(PARTS)

bench/paper: bench/program
	$(bench-program) paper target/bench

bench/chitchat: bench/peers
	target/release/chitchat

# PARTS="loss plasmid" runs only these parts and libraries.
bench/gossip: bench/peers
	target/release/gossip $(PARTS)

bench/size: bench/library wasm
	sh benches/size.sh $(bench-prefix) > target/bench/sizes
	@cat target/bench/sizes

bench/keys: bench/library
	$(CXX) -std=c++17 -O2 -Wall -Wextra -Werror -pthread -o target/bench/keys \
		benches/peers/c/keys.cpp $(bench-link)
	$(PYTHON) benches/keys.py target/bench/keys $(PARTS)

# PARTS="python go" runs only these languages.
bench/calls: bench/program command bench/library bench/extension $(if $(NODE),js)
	$(isolated) $(BIN)/python benches/calls.py $(PARTS)

bench/messages: target/bench/messages bench/extension $(VENV)/benched
	$(BIN)/python benches/pubsub.py $< $(PARTS)

bench/totals: target/bench/totals bench/extension $(VENV)/benched
	$(BIN)/python benches/quotas.py $< $(PARTS)

bench/places: bench/program
	$(PYTHON) benches/places.py $(bench-program) $(PARTS)

bench/program:
	$(CARGO) build -q --release -p plasmid-benches

# The programs use the installed library, as those of users do.
bench/library: library
	$(MAKE) -s install PREFIX=$(bench-prefix)

bench/extension: $(VENV)/installed
	$(BIN)/maturin develop -q --release

# The flags in .cargo/config.toml would weaken the compression of chitchat.
bench/peers:
	HOST_CFLAGS= $(CARGO) build -q --release --manifest-path benches/peers/rust/Cargo.toml

target/bench/%: benches/peers/c/%.c bench/library
	$(CC) -std=c11 -O2 -Wall -Wextra -Werror $(CFLAGS) -o $@ $< $(LDFLAGS) $(bench-link)

target/bench/node/installed: benches/peers/node/package.json
	@mkdir -p $(@D)
	cp $< $(@D)
	(cd $(@D) && npm install --silent --no-audit --no-fund --no-package-lock) && touch $@ \
		|| echo "SKIPPED: the npm package redis cannot be installed"
