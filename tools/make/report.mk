# tools/make/report makes `report/SUITE`. Each command of the suite and of its prerequisites then
# runs through tools/make/step, which keeps its output in a log. That would also swallow the output
# of a `$(shell ...)`, so their recipes must have none.
report/%: SHELL = $(dir $(report-rules))step $@
report/%: % ; passed
report-rules := $(lastword $(MAKEFILE_LIST))
