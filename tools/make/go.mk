# Checks the Go package.

##@ Go

GO ?= go
go-version := $(shell $(GO) env GOVERSION 2>/dev/null | grep -E 'go1\.(2[4-9]|[3-9][0-9])')
# Some builds of Go have cgo off, or name a C compiler that is not installed.
go-env := CGO_ENABLED=1 CC="$(CC)" GOTOOLCHAIN=local GOWORK=off
# The programs link the library that `examples-cargo` has built. Debug information would make each
# link take seconds.
go-static := cd go && $(go-env) CGO_LDFLAGS="$(CURDIR)/target/debug/libplasmid_ffi.a"
go-flags := -tags plasmid_static -ldflags=-s
go-programs := ../examples/member.go ../examples/udp.go ../examples/demo/process.go

# Builds the example that the tests start, and runs the tests. $(1) has further flags for both.
define go-tests
rm -f target/examples/member_$@
$(go-static) $(GO) build $(1) $(go-flags) -o ../target/examples/member_$@ ../examples/member.go
$(go-static) $(isolated) $(GO) test $(1) $(go-flags) -v -count=1 -vet=off -run='$(ONLY)' . \
	-member=../target/examples/member_$@
endef

ifdef go-version
test-go: recordings ## Runs its tests. ONLY=TestName selects some
	$(call go-tests)

# The same tests with the race detector. Then with all checks of pointers and the profiler's
# signals, once with the collector before every call. Collections are cheaper on one core.
# Go would reuse the programs of an earlier run, although the library has changed.
test-go-deep: recordings
	$(call go-tests,-race)
	@rm -rf target/go && mkdir -p target/go
	$(go-static) GOEXPERIMENT=cgocheck2 MALLOC_PERTURB_=165 MallocScribble=1 $(isolated) $(GO) test \
		-tags plasmid_static,plasmid_collect -ldflags=-s -count=1 -vet=off -short -cpu 1 \
		-o ../target/go/collect.test -cpuprofile ../target/go/collect.prof .
	$(go-static) GOEXPERIMENT=cgocheck2 $(isolated) $(GO) test $(go-flags) -count=1 -vet=off \
		-o ../target/go/signals.test -cpuprofile ../target/go/signals.prof .

lint-go:
	@wrong=$$($$($(GO) env GOROOT)/bin/gofmt -l go examples) \
		&& test -z "$$wrong" || { echo "Run gofmt -w on: $$wrong" >&2; exit 1; }
	$(go-static) sh -ec 'for code in . $(go-programs); do $(GO) vet -tags plasmid_static $$code; done'
else
test-go test-go-deep lint-go:
	$(call skip,Go 1.24 or later)
endif
