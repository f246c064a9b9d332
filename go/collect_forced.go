//go:build plasmid_collect

package plasmid

import "runtime"

// collect frees all unreachable handles, so that a test crashes if a call does not keep its own.
func collect() {
	done := make(chan struct{})
	runtime.AddCleanup(new(*byte), func(done chan struct{}) { close(done) }, done)
	runtime.GC()
	<-done
}
