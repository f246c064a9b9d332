package plasmid

// #include "declarations.h"
import "C"

import (
	"context"
	"iter"
	"runtime"
	"sync"
)

// A Message is a message from a member, or a gap in its messages.
type Message struct {
	IsGap  bool   // messages of any topic may be missing here; an empty sender stands for all
	Sender string // the id of the member
	Topic  string // empty in a gap
	Value  []byte // nil in a gap
}

// Broadcast sends a message to the readers of all members, including this one. It never waits for a
// peer. The topic, the value and 192 more bytes must fit into the limit value_bytes.
func (h *Host) Broadcast(topic string, value []byte) error {
	_, err := h.write(func(host *C.plasmid_host, _ *C.uint64_t) status {
		return C.plasmid_host_broadcast(host, chars(topic), size(topic), data(value), size(value))
	})
	return err
}

// Send is like [Host.Broadcast], but only the readers of one member get the message. All other
// members carry it, so it is no secret from them. An unknown member is an error.
func (h *Host) Send(member, topic string, value []byte) error {
	_, err := h.write(func(host *C.plasmid_host, _ *C.uint64_t) status {
		return C.plasmid_host_send(
			host, chars(member), size(member), chars(topic), size(topic), data(value), size(value))
	})
	return err
}

// Messages returns the messages that are sent after this call, and whose topics have a prefix. Each
// comes once, in the order of its sender. The host queues up to 32 MiB of them.
//
// The result is for one loop, which ends like [Host.Changes].
func (h *Host) Messages(ctx context.Context, prefix string) iter.Seq2[Message, error] {
	var handle *C.plasmid_messages
	err := h.call(func(host *C.plasmid_host) status {
		return C.plasmid_host_messages(host, chars(prefix), size(prefix), &handle)
	})
	reader := &messageReader{host: h, handle: handle}
	free := func(handle *C.plasmid_messages) { C.plasmid_messages_free(handle) }
	cleanup := runtime.AddCleanup(reader, free, handle)
	return func(yield func(Message, error) bool) {
		failure := invalid("these messages have had their loop: call Messages again")
		if reader.used.TryLock() {
			cleanup.Stop()
			defer free(reader.handle)
			if failure = err; err == nil {
				failure = readAll(ctx, h.watcher, reader.next, reader.post, yield)
			}
		}
		if failure != nil {
			yield(Message{}, failure)
		}
	}
}

type messageReader struct {
	host   *Host
	handle *C.plasmid_messages
	used   sync.Mutex // stays locked from the start of the loop
}

func (r *messageReader) post(news *C.plasmid_news, ticket C.uint64_t) error {
	return check(&r.handle, C.plasmid_messages_post(r.handle, news, ticket))
}

func (r *messageReader) next() (Message, bool, error) {
	it := new(C.plasmid_message)
	next := func() status { return C.plasmid_messages_next(r.handle, 0, it) }
	switch result := holding(&r.host.watcher.woken, next); result {
	case C.PLASMID_OK:
		isGap := it.kind == C.PLASMID_GAP
		return Message{isGap, textOf(it.sender), textOf(it.topic), bytesOf(it.value)}, true, nil
	case C.PLASMID_TIMED_OUT, C.PLASMID_CLOSED:
		return Message{}, false, nil
	default:
		return Message{}, false, check(&r.handle, result)
	}
}
