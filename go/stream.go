package plasmid

// #include "declarations.h"
import "C"

import (
	"runtime"
	"sync"
	"time"
)

// SyncOptions configure the initiator's end of a connection. By default, it pulls the responder's
// state in one round.
type SyncOptions struct {
	// PushPull also sends this host's state.
	PushPull bool
	// KeepOpen allows any number of rounds. Both ends must agree on it.
	KeepOpen bool
	// Push delivers writes at once, if both ends have it. It needs KeepOpen.
	Push bool
	// Interval is the time between the rounds of [Host.Sync]. It needs KeepOpen. The default is one
	// second.
	Interval time.Duration
}

// ServeOptions configure the responder's end of a connection. By default, it answers one round.
type ServeOptions struct {
	// ReadOnly is for an initiator that may read the whole state, but is not trusted. None of its
	// messages changes the host. A short request can fetch everything, so limit its rate.
	ReadOnly bool
	// KeepOpen allows any number of rounds. Both ends must agree on it.
	KeepOpen bool
	// Push delivers writes at once, if both ends have it. It needs KeepOpen.
	Push bool
}

// A Stream is one end of a connection, without any I/O. Most programs use [Host.Sync] and
// [Host.Serve] instead, which run a stream on a connection.
type Stream struct {
	host    *Host
	mu      sync.Mutex
	end     end // zero after Close
	cleanup runtime.Cleanup
}

// An end has one of the two handles.
type end struct {
	initiator *C.plasmid_stream
	responder *C.plasmid_exchange
}

func (e end) free() {
	C.plasmid_stream_free(e.initiator)
	C.plasmid_exchange_free(e.responder)
}

// NewStream creates the initiator's end of a connection.
func (h *Host) NewStream(options SyncOptions) (*Stream, error) {
	if options.Interval != 0 {
		return nil, invalid("Interval is only for Sync: call Gossip for each round")
	}
	if options.Push && !options.KeepOpen {
		return nil, invalid("Push needs KeepOpen")
	}
	var handle *C.plasmid_stream
	err := h.call(func(host *C.plasmid_host) status {
		return C.plasmid_stream_new(host, flag(!options.KeepOpen), &handle)
	})
	if err == nil && options.PushPull {
		err = check(&handle, C.plasmid_stream_set_mode(handle, C.PLASMID_PUSH_PULL))
	}
	if err == nil && options.Push {
		err = check(&handle, C.plasmid_stream_enable_push(handle))
	}
	return h.adoptEnd(end{initiator: handle}, err)
}

// NewExchange creates the responder's end of a connection.
func (h *Host) NewExchange(options ServeOptions) (*Stream, error) {
	if options.Push && !options.KeepOpen {
		return nil, invalid("Push needs KeepOpen")
	}
	var handle *C.plasmid_exchange
	err := h.call(func(host *C.plasmid_host) status {
		if options.ReadOnly {
			return C.plasmid_exchange_new_read_only(host, flag(!options.KeepOpen), &handle)
		}
		return C.plasmid_exchange_new(host, flag(!options.KeepOpen), &handle)
	})
	if err == nil && options.Push {
		err = check(&handle, C.plasmid_exchange_enable_push(handle))
	}
	return h.adoptEnd(end{responder: handle}, err)
}

func (h *Host) adoptEnd(e end, err error) (*Stream, error) {
	if err != nil {
		e.free()
		return nil, err
	}
	s := &Stream{host: h, end: e}
	s.cleanup = runtime.AddCleanup(s, end.free, e)
	return s, nil
}

// call runs the function for this end. The unlock keeps the stream from the collector until then.
func (s *Stream) call(
	initiator func(*C.plasmid_stream) status, responder func(*C.plasmid_exchange) status,
) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	collect()
	switch e := s.end; {
	case e.initiator != nil:
		return check(&e.initiator, initiator(e.initiator))
	case e.responder == nil:
		return closed("stream")
	case responder == nil:
		return invalid("only the initiator can start a round")
	default:
		return check(&e.responder, responder(e.responder))
	}
}

// Transmit moves outgoing bytes to buffer, and returns their number. Write them to the connection,
// and call again until there are none.
func (s *Stream) Transmit(buffer []byte) (int, error) {
	var length C.size_t
	err := s.call(func(stream *C.plasmid_stream) status {
		return C.plasmid_stream_transmit(stream, data(buffer), size(buffer), &length)
	}, func(exchange *C.plasmid_exchange) status {
		return C.plasmid_exchange_transmit(exchange, data(buffer), size(buffer), &length)
	})
	return int(length), err
}

// Receive processes bytes from the connection, in chunks of any size. After an error, close the
// connection.
func (s *Stream) Receive(chunk []byte) error {
	defer s.host.logWarnings()
	return s.call(func(stream *C.plasmid_stream) status {
		return C.plasmid_stream_receive(stream, data(chunk), size(chunk))
	}, func(exchange *C.plasmid_exchange) status {
		return C.plasmid_exchange_receive(exchange, data(chunk), size(chunk))
	})
}

// Gossip requests a round, at an initiator with [SyncOptions.KeepOpen].
func (s *Stream) Gossip() error {
	return s.call(func(stream *C.plasmid_stream) status {
		return C.plasmid_stream_gossip(stream)
	}, nil)
}

// Finished reports whether a stream without KeepOpen has completed its round, and has nothing left
// to transmit.
func (s *Stream) Finished() (bool, error) {
	var isFinished C.uint32_t
	err := s.call(func(stream *C.plasmid_stream) status {
		return C.plasmid_stream_is_finished(stream, &isFinished)
	}, func(exchange *C.plasmid_exchange) status {
		return C.plasmid_exchange_is_finished(exchange, &isFinished)
	})
	return isFinished != 0, err
}

// Rounds returns the number of completed rounds.
func (s *Stream) Rounds() (uint64, error) {
	var rounds C.uint64_t
	err := s.call(func(stream *C.plasmid_stream) status {
		return C.plasmid_stream_rounds(stream, &rounds)
	}, func(exchange *C.plasmid_exchange) status {
		return C.plasmid_exchange_rounds(exchange, &rounds)
	})
	return uint64(rounds), err
}

// Close frees the stream, and returns nil. Other methods then return [ErrClosed].
func (s *Stream) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cleanup.Stop()
	s.end.free()
	s.end = end{}
	return nil
}
