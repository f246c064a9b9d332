# tools/make/report makes `report/SUITE`. The recipes of the suite and of its prerequisites then go
# to tools/make/step, each as a whole. That would also swallow the output of a `$(shell ...)`, so
# these recipes must have none.
ifneq ($(filter report/%,$(MAKECMDGOALS)),)
.ONESHELL:
report/%: SHELL := tools/make/step
report/%: export REPORT_TARGET = $@
report/%: % ;
endif
