package plasmid

// Passes the warnings of a host to its logger.

// #include "declarations.h"
//
// // Returns NULL if there is no warning. That usual case takes only one call from Go.
// static plasmid_bytes *take_warning(plasmid_host *host) {
//   plasmid_bytes *text;
//   if (plasmid_host_take_warning(host, &text) == PLASMID_OK) return text;
//   plasmid_bytes_free(text);
//   return NULL;
// }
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
	if r.logger == nil {
		return // The library has printed them.
	}
	for text := r.takeWarning(); text != ""; text = r.takeWarning() {
		r.warn(text)
	}
}

// takeWarning returns "" if there is none.
func (r *resources) takeWarning() string {
	bytes := C.take_warning(r.host)
	if bytes == nil {
		return ""
	}
	defer C.plasmid_bytes_free(bytes)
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
