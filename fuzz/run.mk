# Coverage-guided fuzzing. Included by the root Makefile.
#
# `make fuzz` runs each target for 15 minutes. `make fuzz-message` runs only that target.
# `make fuzz-corpus` saves the inputs found in tests/corpus, where `make test` replays them.

FUZZ_SECONDS ?= 900
fuzz_targets := message stream file calls
cargo_fuzz := $(or $(shell command -v cargo-fuzz),$(CURDIR)/target/tools/bin/cargo-fuzz)

.PHONY: fuzz fuzz-corpus
fuzz: $(fuzz_targets:%=fuzz-%)
	@echo "make fuzz: nothing was found"

# The code under test has no `unsafe`, so sanitizers are off. That also lets stable Rust work.
fuzz-%: fuzz/corpus $(cargo_fuzz)
	$(cargo_fuzz) fuzz run -s none $* -- -max_total_time=$(FUZZ_SECONDS) -timeout=10 -print_final_stats=1

# Minimizes the corpus to the smallest set of inputs with the same coverage.
fuzz-corpus: $(cargo_fuzz)
	for target in $(fuzz_targets); do \
		$(cargo_fuzz) fuzz cmin -s none $$target -- -set_cover_merge=1 -use_counters=0 || exit; \
	done
	$(CARGO) run -q -p plasmid-tests --bin corpus -- pack fuzz/corpus

fuzz/corpus: $(fuzz_targets:%=tests/corpus/%)
	$(CARGO) run -q -p plasmid-tests --bin corpus -- unpack $@
	@touch $@

$(CURDIR)/target/tools/bin/cargo-fuzz:
	$(CARGO) install -q --locked --root $(CURDIR)/target/tools cargo-fuzz
