//go:build !unix

package plasmid

// #include "declarations.h"
import "C"

// follow calls wake at each news. Windows has no descriptor for news, so this holds one thread for
// each host, however many goroutines wait.
func follow(news *C.plasmid_news, wake func()) (cancel func(), err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		// Closing the host ends this call.
		for C.plasmid_news_wait_uninterrupted(news, C.UINT64_MAX) == C.PLASMID_OK {
			wake()
		}
	}()
	return func() { <-done }, nil
}
