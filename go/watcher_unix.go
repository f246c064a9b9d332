//go:build unix

package plasmid

/*
#include <fcntl.h>
#include "declarations.h"

static int go_duplicate(int fd) { return fcntl(fd, F_DUPFD_CLOEXEC, 0); }
*/
import "C"

import (
	"os"
	"time"
)

// follow calls wake at each news. It waits in Go's poller, and thus holds no thread.
func follow(news *C.plasmid_news, wake func()) (cancel func(), err error) {
	var fd C.int32_t
	if err := check(&news, C.plasmid_news_fd(news, &fd)); err != nil {
		return nil, err
	}
	// The notifier closes its descriptor, and so does a file.
	copied, err := C.go_duplicate(C.int(fd))
	if copied < 0 {
		return nil, &Error{Code: ErrInternal, Text: "cannot wait for changes: " + err.Error()}
	}
	file := os.NewFile(uintptr(copied), "plasmid news")
	// Only a file in the poller has deadlines.
	if err := file.SetDeadline(time.Time{}); err != nil {
		file.Close()
		return nil, &Error{Code: ErrInternal, Text: "cannot wait for changes: " + err.Error()}
	}
	go func() {
		for buffer := make([]byte, 256); ; wake() {
			if _, err := file.Read(buffer); err != nil {
				return
			}
		}
	}()
	return func() { file.Close() }, nil
}
