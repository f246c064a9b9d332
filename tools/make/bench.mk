# Builds and runs the benchmarks. benches/README.md describes them.

benchmarks := delivery workers messages totals keys places confirm node command chitchat \
	original gossip bindings wasm follow go page paper size churn
bench-unknown = $(filter-out $(benchmarks),$(ONLY))
bench-program = $(CARGO) run -q --release -p plasmid-benches --
bench-prefix := $(CURDIR)/target/bench/prefix
bench-link := -I$(bench-prefix)/include -L$(bench-prefix)/lib -lplasmid \
	-Wl,--enable-new-dtags,-rpath,$(bench-prefix)/lib
bench-isolated := unshare --map-root-user --net sh -c 'ip link set lo up && exec "$$@"' sh

.PHONY: $(addprefix bench/,$(benchmarks) library extension peers)

##@ Benchmarks

# The benchmarks must never overlap. If one fails, the others still run.
bench: ## Runs the benchmarks. ONLY="keys paper" selects some
	$(if $(bench-unknown),$(error Unknown benchmark: $(bench-unknown). The names are: $(benchmarks)))
	@$(MAKE) -j1 -k --no-print-directory $(addprefix bench/,$(or $(ONLY),$(benchmarks)))

# Fails if a workload takes over 5 % more instructions than in benches/instructions.json.
# UPDATE=1 saves the current counts as the baseline.
bench-check: bench/size ## Compares sizes and counts of instructions with their limits
	$(bench-program) check $(if $(UPDATE),update)

bench/delivery: bench/extension $(VENV)/benched $(if $(NODE),js target/bench/node/installed)
bench/chitchat: bench/peers
bench/original: $(if $(NODE),target/bench/node/installed)
bench/bindings: bench/extension target/bench/ours $(if $(NODE),js target/bench/addon.node)
$(addprefix bench/,delivery confirm node chitchat original bindings paper):
	$(bench-program) $(@F)

# PARTS="loss plasmid" runs only these parts and libraries.
bench/gossip: bench/peers
	target/release/gossip $(PARTS)

bench/size: bench/library
	sh benches/size.sh $(bench-prefix)

bench/keys: bench/library
	$(CXX) -std=c++17 -O2 -Wall -Wextra -Werror -pthread -o target/bench/keys \
		benches/peers/c/keys.cpp $(bench-link)
	$(bench-isolated) $(PYTHON) benches/keys.py target/bench/keys

# PROCESSES="2 16" runs only these sizes. The variable LD_LIBRARY_PATH selects the library.
bench/workers: target/bench/workers target/bench/e15881b9/prefix
	$(bench-isolated) $(PYTHON) benches/workers.py $< $(CURDIR)/$(word 2,$^)/lib $(PROCESSES)

target/bench/e15881b9/prefix:
	mkdir -p $(@D) && git archive e15881b9 | tar -x -C $(@D)
	env -u CARGO_TARGET_DIR $(MAKE) -s -C $(@D) library install PREFIX=$(CURDIR)/$@

bench/messages: target/bench/messages bench/extension $(VENV)/benched
	$(bench-isolated) $(BIN)/python benches/pubsub.py $<

bench/totals: target/bench/totals bench/extension $(VENV)/benched
	$(bench-isolated) $(BIN)/python benches/quotas.py $< $(PARTS)

CHURN_SECONDS ?= 3600

bench/churn: bench/extension
	$(bench-isolated) $(BIN)/python benches/churn.py $(CHURN_SECONDS)

bench/places:
	$(CARGO) build -q --release -p plasmid-benches
	$(PYTHON) benches/places.py target/release/bench

bench/command: command
	$(bench-isolated) $(PYTHON) benches/command.py $(PLASMID_BUILD)/plasmid

bench/wasm: $(if $(WASM),js wasm)
ifneq ($(WASM),)
	node benches/peers/browser/run.mjs
else
	$(call skip,$(wasm-needs))
endif

ifneq ($(NODE),)
# CASES="1000,20,10" runs only these cases. Each has followers, writes a second, and keys.
bench/follow: js
	ulimit -n $$(ulimit -Hn); $(bench-isolated) node benches/peers/node/follow.js $(CASES)

bench/page: js command
	PLASMID=$(PLASMID_BUILD)/plasmid $(bench-isolated) node js/test/page-load.js 50000 50000
else
bench/follow bench/page:
	$(call skip,Node.js)
endif

# The program finds the library through pkg-config. Go does not notice a new library by itself.
bench/go: $(if $(go-version),bench/library)
ifneq ($(go-version),)
	rm -f target/bench/ours_go
	cd benches/peers/go && $(go-env) PKG_CONFIG_PATH=$(bench-prefix)/lib/pkgconfig \
		$(GO) build -buildvcs=false -o ../../../target/bench/ours_go .
	LD_LIBRARY_PATH=$(bench-prefix)/lib target/bench/ours_go
else
	$(call skip,Go 1.24 or later)
endif

# The programs use the installed library, as those of users do.
bench/library: library
	$(MAKE) -s install PREFIX=$(bench-prefix)

bench/extension: $(VENV)/installed
	$(BIN)/maturin develop -q --release

bench/peers:
	$(CARGO) build -q --release --manifest-path benches/peers/rust/Cargo.toml

target/bench/%: benches/peers/c/%.c bench/library
	$(CC) -std=c11 -O2 -Wall -Wextra -Werror $(CFLAGS) -o $@ $< $(LDFLAGS) $(bench-link)

# Node.js comes with the headers for addons.
target/bench/addon.node: benches/peers/node/addon.c bench/library
	$(CC) -std=c11 -O2 -Wall -Wextra -Werror -shared -fPIC $(CFLAGS) -o $@ $< $(LDFLAGS) \
		-I$$(node -p 'require("path").resolve(process.execPath, "../../include/node")') \
		-I$(bench-prefix)/include $(bench-prefix)/lib/libplasmid.a -lpthread -ldl -lm \
		|| echo "SKIPPED: the addon in C cannot be built"

target/bench/node/installed: benches/peers/node/package.json
	@mkdir -p $(@D)
	cp $< $(@D)
	(cd $(@D) && npm install --silent --no-audit --no-fund --no-package-lock) && touch $@ \
		|| echo "SKIPPED: the npm packages plasmid and redis cannot be installed"
