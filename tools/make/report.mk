# tools/make/report makes `report/SUITE`. Each command of the suite and of its prerequisites then
# runs through tools/make/step, which keeps its output in a log.
report/%: SHELL = $(dir $(report-rules))step $@
report/%: % ; passed
report-rules := $(lastword $(MAKEFILE_LIST))
