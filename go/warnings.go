package plasmid

// Passes the warnings of a host to its logger.

// #include "declarations.h"
import "C"

import (
	"log/slog"
	"runtime"
)

// logWarnings follows each call that ticks the host or gives it a message. The caller must hold no
// lock, because the logger's handler may use the host.
func (h *Host) logWarnings() {
	defer runtime.KeepAlive(h)
	h.logKeptWarnings()
}

func (r *resources) logKeptWarnings() {
	for text := r.takeWarning(); text != ""; text = r.takeWarning() {
		r.warn(text)
	}
}

// takeWarning returns "" if there is none. That is the usual case, so it builds no error.
func (r *resources) takeWarning() string {
	var bytes *C.plasmid_bytes
	result := C.plasmid_host_take_warning(r.host, &bytes)
	defer C.plasmid_bytes_free(bytes)
	if result != C.PLASMID_OK {
		return ""
	}
	var text C.plasmid_slice
	C.plasmid_bytes_data(bytes, &text)
	return textOf(text)
}

func (r *resources) warn(text string) {
	logger := r.logger
	if logger == nil {
		logger = slog.Default()
	}
	logger.Warn("plasmid: "+text, "id", r.id())
}
