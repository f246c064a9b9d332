# The Go package. Without Go 1.24 or later, `make test` and `make demo` skip it. The Makefile of the
# repository includes this file.

.PHONY: test-go test-go-deep bench-go

GO ?= go
go-version := $(shell $(GO) env GOVERSION 2>/dev/null | grep -E 'go1\.(2[4-9]|[3-9][0-9])')

ifneq ($(go-version),)
# Some builds of Go have cgo off, or name a C compiler that is not installed.
go-env := CGO_ENABLED=1 CC="$(CC)" GOTOOLCHAIN=local GOWORK=off
# The programs link the library that `examples-cargo` has built. Debug information would make each
# link take seconds.
go-static := cd go && $(go-env) CGO_LDFLAGS="$(CURDIR)/target/debug/libplasmid_ffi.a"
go-flags := -tags plasmid_static -ldflags=-s
go-examples := ../examples/member.go ../examples/demo/process.go

examples: target/examples/process_go

# Go does not notice a new library, so these rules remove the old program first.
target/examples/process_go: examples/demo/process.go $(wildcard go/*.go) \
		target/debug/libplasmid_ffi.a
	rm -f $@
	$(go-static) $(GO) build $(go-flags) -o ../$@ ../$<

# Everything uses -race, so that Go compiles its standard library only once.
# ONLY=TestName selects tests.
test-go: examples-cargo recordings
	@wrong=$$($$($(GO) env GOROOT)/bin/gofmt -l go examples benches/peers/go) && test -z "$$wrong" \
		|| { echo "Run gofmt -w on: $$wrong" >&2; exit 1; }
	rm -f target/examples/member_go
	$(go-static) $(GO) build -race $(go-flags) -o ../target/examples/member_go ../examples/member.go
	$(go-static) $(GO) test -race $(go-flags) -count=1 -vet=off -run='$(ONLY)' . \
		-member=../target/examples/member_go
	$(go-static) sh -ec 'for code in . $(go-examples); do \
		$(GO) vet -race -tags plasmid_static $$code; done'
	$(go-static) $(GO) -C ../benches/peers/go vet -race -tags plasmid_static .

# The same tests with the collector before every call, with all checks of pointers, and with the
# profiler's signals. Collections are much cheaper on one core. The second run is at full speed.
test-go-deep: examples-cargo recordings
	@mkdir -p target/go
	$(go-static) GOEXPERIMENT=cgocheck2 MALLOC_PERTURB_=165 MallocScribble=1 $(GO) test \
		-tags plasmid_static,plasmid_collect -ldflags=-s -count=1 -vet=off -short -cpu 1 \
		-o ../target/go/collect.test -cpuprofile ../target/go/collect.prof .
	$(go-static) GOEXPERIMENT=cgocheck2 $(GO) test $(go-flags) -count=1 -vet=off \
		-o ../target/go/signals.test -cpuprofile ../target/go/signals.prof .

# The benchmark finds the installed release library through pkg-config, as other programs do.
bench-go: bench-library
	rm -f target/bench/ours_go
	cd benches/peers/go && $(go-env) PKG_CONFIG_PATH=$(bench_prefix)/lib/pkgconfig \
		$(GO) build -buildvcs=false -o ../../../target/bench/ours_go .
	LD_LIBRARY_PATH=$(bench_prefix)/lib target/bench/ours_go
else
test-go test-go-deep bench-go:
	@echo "SKIPPED: $@, because Go 1.24 or later is not installed"
endif
