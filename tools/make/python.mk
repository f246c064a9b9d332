# Builds and checks the Python package.

##@ Python

extension: $(VENV)/installed ## Installs a debug build of the Python package into .venv
	$(BIN)/maturin develop -q $(dev-flags)

$(VENV)/installed: examples/demo/requirements.txt

# The demo needs none of these, so they come later. Only one job at a time can install into .venv.
$(VENV)/checked: python/requirements-dev.txt $(VENV)/installed | extension
$(VENV)/served: python/requirements-deep.txt $(VENV)/checked
$(VENV)/benched: benches/peers/python/requirements.txt $(VENV)/installed
$(VENV)/checked $(VENV)/served $(VENV)/benched:
	$(BIN)/python $(PIP) -r $(filter %.txt,$^)
	touch $@

pytest := $(isolated) $(BIN)/python -m pytest -q

test-python: extension $(VENV)/checked recordings ## Runs its tests. ONLY=FILE selects some
	$(pytest) $(ONLY)

test-python-deep: extension $(VENV)/served recordings
	$(pytest) -m deep
	$(BIN)/python -m doctest benches/clusters.py

lint-python: extension $(VENV)/checked
	$(BIN)/ruff check && $(BIN)/ruff format --check
	$(BIN)/python -m mypy
	$(BIN)/python -m mypy --platform darwin --cache-dir .mypy_cache/darwin
	$(BIN)/python -m mypy.stubtest plasmid --allowlist python/tests/stubtest.txt

test-oldest: test-oldest-python test-oldest-js

# The adapters with the oldest frameworks that they support. The other suites have the newest.
test-oldest-python: extension $(VENV)/checked
	$(BIN)/python $(PIP) --no-deps -U --target target/oldest/python -r python/requirements-oldest.txt
	PYTHONPATH=$(CURDIR)/target/oldest/python $(pytest) \
		$(patsubst %,python/tests/test_%.py,adapters channels openfeature)

# Free-threaded Python has its own ABI. In the target directory, its build of the extension replaces
# the usual one, so that one is installed first.
FREE_PYTHON := $(or $(FREE_PYTHON),$(shell command -v python3.14t))
free := $(CURDIR)/target/free-threaded
free-tests := aio changes live node_processes processes push shared_map threads waiting workers

test-free-threaded: $(if $(FREE_PYTHON),extension)
ifneq ($(FREE_PYTHON),)
	$(FREE_PYTHON) -m venv $(free)/venv
	$(free)/venv/bin/python $(PIP) -c python/requirements-dev.txt maturin hypothesis \
		openfeature-sdk pytest pytest-asyncio pytest-timeout
	rm -rf $(free)/wheels
	$(free)/venv/bin/maturin build -q --interpreter $(free)/venv/bin/python \
		--out $(free)/wheels --compatibility linux
	$(free)/venv/bin/python $(PIP) --force-reinstall $(free)/wheels/*.whl
	$(free)/venv/bin/python -c 'import sys, plasmid; assert not sys._is_gil_enabled()'
	$(isolated) $(free)/venv/bin/python -m pytest -q $(free-tests:%=python/tests/test_%.py)
else
	$(call skip,python3.14t)
endif
