package plasmid

// #include "declarations.h"
import "C"

import (
	"errors"
	"fmt"
	"time"
)

// DatagramBytes is the recommended budget for datagrams. Many networks drop larger ones.
const DatagramBytes = C.PLASMID_DATAGRAM_BYTES

// Initiate starts a round. It writes the first message to buffer, whose length is the budget, and
// returns that part of it. Send the message to any peer, about once a second. It may get lost.
func (h *Host) Initiate(buffer []byte) ([]byte, error) {
	var length C.size_t
	err := h.call(func(host *C.plasmid_host) status {
		return C.plasmid_host_initiate(host, data(buffer), size(buffer), &length)
	})
	return written(buffer, length, err)
}

// Receive applies a message from a peer. It writes the answer to buffer, whose length is the
// budget, and returns that part of it. Send the answer back, unless it is empty. The buffer may
// overlap the message. With an empty buffer, the host does not answer.
//
// If again is true, the peer has more updates, so start another round with it at once.
func (h *Host) Receive(message, buffer []byte) (answer []byte, again bool, err error) {
	defer h.logWarnings()
	var length C.size_t
	var more C.uint32_t
	err = h.callAlone(func(host *C.plasmid_host) status {
		return C.plasmid_host_receive(
			host, data(message), size(message), data(buffer), size(buffer), &length, &more)
	})
	answer, err = written(buffer, length, err)
	return answer, more != 0, err
}

// WriteDelay returns the time to wait before the next write, so that rounds in datagrams keep up.
// It counts from the last [Host.Tick], and is zero without [Options.WritesPerMinute]. This is only
// advice: the host refuses no write.
func (h *Host) WriteDelay() time.Duration {
	ms, err := h.number(func(host *C.plasmid_host, ms *C.uint64_t) status {
		return C.plasmid_host_write_delay(host, ms)
	})
	must(err)
	return time.Duration(ms) * time.Millisecond
}

func written(buffer []byte, length C.size_t, err error) ([]byte, error) {
	if err == nil {
		return buffer[:length], nil
	}
	if errors.Is(err, ErrBudget) {
		// Any read can replace the library's text for this code.
		text := fmt.Sprintf("a budget of %d bytes is below the minimum of %d", len(buffer), length)
		err = &Error{Code: ErrBudget, Text: text, Needed: int(length)}
	}
	return nil, err
}
