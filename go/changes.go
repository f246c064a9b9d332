package plasmid

// #include "declarations.h"
import "C"

import (
	"context"
	"fmt"
	"iter"
	"runtime"
	"strconv"
)

// A Kind says what has changed. Ignore changes of a kind that you do not know.
type Kind int

// The kinds of changes.
const (
	// Set means that a key has a new value.
	Set Kind = C.PLASMID_CHANGE_SET
	// Delete means that a key was deleted.
	Delete Kind = C.PLASMID_CHANGE_DELETE
	// Join means that a participant is new, or has returned. Its keys follow.
	Join Kind = C.PLASMID_CHANGE_JOIN
	// Leave means that a participant has left, and that its keys are gone.
	Leave Kind = C.PLASMID_CHANGE_LEAVE
	// Evict means that a participant was evicted, and that its keys are gone.
	Evict Kind = C.PLASMID_CHANGE_EVICT
	// Replace means: discard the keys of this participant. Its current keys follow.
	Replace Kind = C.PLASMID_CHANGE_REPLACE
	// Conflict means that another process has written under this host's id.
	Conflict Kind = C.PLASMID_CHANGE_CONFLICT
	// Reset means: discard everything that you have read. The whole state follows.
	Reset Kind = C.PLASMID_CHANGE_RESET
	// Suspect means that the participant may not be running. See [StateSuspect].
	Suspect Kind = C.PLASMID_CHANGE_SUSPECT
	// Fail means that the participant's process has probably exited.
	Fail Kind = C.PLASMID_CHANGE_FAIL
	// Stop means that the participant was closed, and may restart from its file.
	Stop Kind = C.PLASMID_CHANGE_STOP
	// Recover means that a suspect, failed or stopped participant is alive.
	Recover Kind = C.PLASMID_CHANGE_RECOVER
)

func (k Kind) String() string {
	return nameOf([]string{"set", "delete", "join", "leave", "evict", "replace", "conflict",
		"reset", "suspect", "fail", "stop", "recover"}, int(k))
}

// A Change is one item of a host's feed.
type Change struct {
	Kind        Kind
	Shared      bool   // whether the key is in the shared map
	Participant string // the owner of the map, or the writer of a shared key
	Key         string // for [Set] and [Delete]
	Value       []byte // for [Set]
	Version     uint64
	Generation  uint64 // 0 for a shared key
}

// A Filter selects changes. Its zero value selects all.
type Filter struct {
	// Prefix selects the keys that start with it. Changes without a key always pass.
	Prefix string
	// Participant selects the changes of one participant, and the shared keys that it wrote.
	Participant string
}

// Changes yields the host's whole state, and then waits for each local or received change. Unread
// changes of one key are merged, so a slow loop needs no queue and never delays the node. A change
// can be yielded twice.
//
// The loop ends after the last change of a closed host. If ctx ends first, the loop gets its error.
// An error is always the last item.
func (h *Host) Changes(ctx context.Context, filter Filter) iter.Seq2[Change, error] {
	return func(yield func(Change, error) bool) {
		if err := h.follow(ctx, filter, yield); err != nil {
			yield(Change{}, err)
		}
	}
}

func (h *Host) follow(ctx context.Context, filter Filter, yield func(Change, error) bool) error {
	feed, err := h.openFeed(filter, "", 0)
	if err != nil {
		return err
	}
	defer feed.free()
	return readAll(ctx, h.watcher, feed.next, feed.post, yield)
}

// readAll yields the items of next, and waits for a ticket if there is none. It ends with the host.
func readAll[T any](
	ctx context.Context, w *watcher,
	next func() (T, bool, error), post post, yield func(T, error) bool,
) error {
	ticket, posted := w.addReader()
	defer w.removeReader(ticket)
	for {
		isLast := w.isStopped()
		for {
			if err := ctx.Err(); err != nil {
				return err
			}
			item, ok, err := next()
			if err != nil {
				return err
			} else if !ok {
				break
			} else if !yield(item, nil) {
				return nil
			}
		}
		if isLast {
			return nil
		}
		if err := w.request(post, ticket); err != nil {
			return err
		}
		select {
		case <-posted:
		case <-w.stopped:
		case <-ctx.Done():
		}
	}
}

// A Cursor is a position in the feed of one host. The empty cursor is the start.
type Cursor string

// ReadChanges returns about limit changes after cursor, and the cursor for the next call. It does
// not wait, and returns no changes when it has caught up. A limit of 0 means 1,024. With a cursor
// of another host, the changes begin with [Reset].
func (h *Host) ReadChanges(cursor Cursor, limit int, filter Filter) ([]Change, Cursor, error) {
	if limit < 0 {
		return nil, cursor, invalid("the limit is negative: %d", limit)
	}
	feed, err := h.openFeed(filter, cursor, limit)
	if err != nil {
		return nil, cursor, err
	}
	defer feed.free()
	var changes []Change
	for {
		change, ok, err := feed.next()
		if err != nil {
			return nil, cursor, err
		} else if ok {
			changes = append(changes, change)
		}
		// A real cursor is binary.
		if change.Kind == Reset && cursor != "" && strconv.CanBackquote(string(cursor)) {
			h.warn(fmt.Sprintf("%q is no cursor: pass a prefix in Filter.Prefix", cursor))
		}
		// The cursor moves at the end of a page.
		if next := feed.cursor(); !ok || next != cursor {
			return changes, next, nil
		}
	}
}

// A feed is a reader of the library, for one goroutine.
type feed struct {
	host   *Host
	handle *C.plasmid_changes
	change *C.plasmid_change
}

func (h *Host) openFeed(filter Filter, cursor Cursor, pageSize int) (*feed, error) {
	prefix, id, after := filter.Prefix, filter.Participant, string(cursor)
	var handle *C.plasmid_changes
	err := h.call(func(host *C.plasmid_host) status {
		return C.plasmid_host_changes_with(host, chars(prefix), size(prefix), chars(id), size(id),
			chars(after), size(after), C.size_t(pageSize), &handle)
	})
	if err != nil {
		C.plasmid_changes_free(handle)
		return nil, err
	}
	return &feed{h, handle, new(C.plasmid_change)}, nil
}

// next returns the next change, or false if the feed has caught up.
func (f *feed) next() (Change, bool, error) {
	collect()
	result := holding(&f.host.watcher.woken, func() status {
		return C.plasmid_changes_next(f.handle, f.change)
	})
	if result == C.PLASMID_NOT_FOUND {
		return Change{}, false, nil
	} else if result != C.PLASMID_OK {
		return Change{}, false, check(&f.handle, result)
	}
	change := Change{
		Kind:        Kind(f.change.kind),
		Shared:      f.change.is_shared != 0,
		Participant: textOf(f.change.participant),
		Key:         textOf(f.change.key),
		Value:       bytesOf(f.change.value),
		Version:     uint64(f.change.version),
		Generation:  uint64(f.change.generation),
	}
	*f.change = C.plasmid_change{}
	return change, true, nil
}

func (f *feed) post(news *C.plasmid_news, ticket C.uint64_t) error {
	return check(&f.handle, C.plasmid_changes_post(f.handle, news, ticket))
}

// skip discards all changes, so that the next one is news.
func (f *feed) skip() error {
	for {
		if _, ok, err := f.next(); !ok {
			return err
		}
	}
}

func (f *feed) cursor() Cursor {
	buffer := make([]byte, C.PLASMID_MAX_CURSOR_BYTES)
	var length C.size_t
	must(check(&f.handle, C.plasmid_changes_cursor(f.handle, data(buffer), size(buffer), &length)))
	return Cursor(buffer[:length])
}

// free also keeps the host, and thus its node, from the collector until now.
func (f *feed) free() {
	C.plasmid_changes_free(f.handle)
	runtime.KeepAlive(f.host)
}
