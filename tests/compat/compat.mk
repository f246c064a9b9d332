# `make test-compat` checks today's code against the releases in the git history. README.md in this
# directory describes it. The Makefile of the repository includes this file.

.PHONY: test-compat compat-packages

# The driver asks for `compat-packages` itself, after it has found the releases.
test-compat:
ifeq ($(shell uname),Linux)
	@MAKE="$(MAKE)" $(PYTHON) tests/compat/run.py $(ONLY)
else
	@echo "SKIPPED: the checks against earlier releases, because they need Linux"
endif

# Today's packages, as `make test` builds them. The checks have no network, so this fetches the
# crates that they need.
compat-packages: examples extension $(VENV)/checked $(if $(NODE),js/node_modules)
	$(CARGO) fetch -q --locked
	$(if $(NODE),cd js && npx tsc)
