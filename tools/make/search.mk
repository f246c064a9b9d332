# Runs the random tests with new seeds. The program is in tools/search.

##@ Searching for new faults

SEARCH_SECONDS ?= 3600
# DEEP=1 adds the searches in modules named `deep`. One run of a thousand nodes can take an hour.
search-deep := $(filter-out 0,$(DEEP))
HANG_SECONDS ?= $(if $(search-deep),6000,1800)

search: test-programs ## Runs the random searches with new seeds for an hour. ONLY=NAME selects some
	@$(PYTHON) -m tools.search --cargo $(CARGO) --seconds $(SEARCH_SECONDS) \
		--hang-seconds $(HANG_SECONDS) $(if $(search-deep),--deep) $(ONLY)

suites += test-search

test-search: $(VENV)/checked
	$(pytest) tools/search
