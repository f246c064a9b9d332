# Builds and runs the benchmarks.
#
# They compare plasmid with libraries in Rust, with npm's plasmid and with pycrdt. They also measure
# the C library and the Python package. Without node, the rows of npm's plasmid say `skipped`.

.PHONY: bench bench-check bench-command bench-peers bench-ours bench-packages bench-clients

##@ Benchmarks

# ONLY="w1 w8" runs only these workloads. ONLY=costs compares single operations with memcpy.
# ONLY=delivery, confirm, node and places need neither the C library nor other libraries in Rust.
bench_programs = $(if $(filter-out delivery confirm node places,$(or $(ONLY),all)),\
	bench-ours bench-peers)
# ONLY=paper needs no package either.
bench_needs = $(if $(filter-out paper,$(or $(ONLY),all)),\
	bench-packages bench-clients $(bench_programs))
bench: $(bench_needs) ## Compares plasmid with Redis and libraries
	$(CARGO) run -q --release -p plasmid-benches -- $(ONLY)

# Fails if a workload takes over 5 % more instructions than in benches/instructions.json.
# UPDATE=1 saves the current counts as the baseline.
bench-check: ## Counts instructions, and compares them with the baseline
	$(CARGO) run -q --release -p plasmid-benches -- check $(if $(UPDATE),update)

bench-command: command ## Times the command, beside `serf members`
	unshare --map-root-user --net sh -c \
		'ip link set lo up && $(PYTHON) benches/command.py $(PLASMID_BUILD)/plasmid'

.PHONY: bench-keys
bench-keys: bench-library ## Compares shared keys with own keys, a hash map and Redis
	$(CXX) -std=c++17 -O2 -Wall -Wextra -Werror -pthread -o target/bench/keys benches/peers/c/keys.cpp \
		-I$(bench_prefix)/include -L$(bench_prefix)/lib -Wl,-rpath,$(bench_prefix)/lib -lplasmid
	unshare --map-root-user --net sh -c 'ip link set lo up && $(PYTHON) benches/keys.py target/bench/keys'

bench-ours: bench-packages target/bench/ours_c $(if $(NODE),target/bench/addon.node)

bench-packages: $(VENV)/installed $(if $(NODE),js)
	$(BIN)/maturin develop -q --release

# The other libraries in JavaScript and Python.
bench-clients: target/bench/node/installed $(VENV)/benched

# This option makes SQLite use fdatasync, as the other stores do.
bench-peers: bench-clients
	LIBSQLITE3_FLAGS=-DHAVE_FDATASYNC \
		$(CARGO) build -q --release --manifest-path benches/peers/rust/Cargo.toml

# The program uses the installed shared library, as other C programs do.
target/bench/ours_c: benches/peers/c/ours.c bench-library
	$(CC) -std=c11 -O2 -Wall -Wextra -Wpedantic -Werror $(CFLAGS) -o $@ $< $(LDFLAGS) \
		-I$(bench_prefix)/include -L$(bench_prefix)/lib -Wl,-rpath,$(bench_prefix)/lib -lplasmid

# Node.js comes with the headers for addons.
target/bench/addon.node: benches/peers/node/addon.c bench-library
	$(CC) -std=c11 -O2 -Wall -Wextra -Werror -shared -fPIC $(CFLAGS) -o $@ $< $(LDFLAGS) \
		-I$$(node -p 'require("path").resolve(process.execPath, "../../include/node")') \
		-I$(bench_prefix)/include $(bench_prefix)/lib/libplasmid.a -lpthread -ldl -lm \
		|| echo "SKIPPED: the addon in C cannot be built"

bench_prefix := $(CURDIR)/target/bench/prefix
.PHONY: bench-library
bench-library:
	$(MAKE) -s -f ffi/install.mk library
	$(MAKE) -s -f ffi/install.mk install PREFIX=$(bench_prefix)

target/bench/node/installed: benches/peers/node/package.json
	@mkdir -p $(@D)
	cp $< $(@D)
	(cd $(@D) && npm install --silent --no-audit --no-fund --no-package-lock) && touch $@ \
		|| echo "SKIPPED: the npm packages plasmid and redis cannot be installed"

$(VENV)/benched: benches/peers/python/requirements.txt $(VENV)/installed
	$(BIN)/python $(PIP) -r $<
	touch $@

# The browser module in Chromium: its calls beside the native addon, and a cold sync beside yjs.
# ONLY="size calls sync" selects parts.
.PHONY: bench-wasm
bench-wasm: $(if $(WASM),js wasm target/bench/browser/installed) ## Times the browser module
ifneq ($(WASM),)
	node benches/peers/browser/run.mjs $(ONLY)
else
	@echo 'SKIPPED: the benchmark of the browser module. To run it, $(wasm-fix)'
endif

target/bench/browser/installed: benches/peers/browser/package.json
	@mkdir -p $(@D)
	cp $< $(@D)
	cd $(@D) && npm install --silent --no-audit --no-fund --no-package-lock
	touch $@

# CASES="1000,20,10" runs only these cases. Each has followers, writes a second, and keys.
.PHONY: bench-follow
bench-follow: js ## Times followers, beside a broadcast with the npm package ws
	ulimit -n $$(ulimit -Hn); unshare --map-root-user --net sh -c \
		'ip link set lo up && node benches/peers/node/follow.js $(CASES)'

# The benchmark finds the installed release library through pkg-config, as other programs do.
.PHONY: bench-go
bench-go: $(if $(go-version),bench-library) ## Times the Go package, beside C
ifneq ($(go-version),)
	rm -f target/bench/ours_go
	cd benches/peers/go && $(go-env) PKG_CONFIG_PATH=$(bench_prefix)/lib/pkgconfig \
		$(GO) build -buildvcs=false -o ../../../target/bench/ours_go .
	LD_LIBRARY_PATH=$(bench_prefix)/lib target/bench/ours_go
else
	@echo "SKIPPED: $@, because Go 1.24 or later is not installed"
endif
