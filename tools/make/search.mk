# Runs the random tests with new seeds. The program is in tools/search.

##@ Searching for new faults

SEARCH_SECONDS ?= 3600
# One run of a thousand nodes can take an hour.
HANG_SECONDS ?= 6000

search: test-programs ## Runs all random searches with new seeds for an hour. ONLY=NAME selects some
	@$(PYTHON) -m tools.search --cargo $(CARGO) --seconds $(SEARCH_SECONDS) \
		--hang-seconds $(HANG_SECONDS) $(ONLY)

suites += test-search

test-search: $(VENV)/checked
	$(pytest) tools/search
