package plasmid

// #include "declarations.h"
import "C"

import (
	"context"
	"errors"
	"iter"
	"runtime"
)

// Live is a view of the current keys with a prefix. Each call sees the host at one moment, so a
// batch appears at once. It is safe for concurrent use.
type Live struct {
	host   *Host
	handle *C.plasmid_live
}

// An Item is one key of a [Live].
type Item struct {
	Member   string // empty for a shared key
	Key      string // includes the prefix
	Value    []byte // nil if a Diff removes the key
	OldValue []byte // nil unless a Diff changes or removes the key
}

// A Diff is the difference between two states of a [Live]. It is never empty.
type Diff struct{ Added, Changed, Removed []Item }

// Live returns a view of the own keys with a prefix, of all members that are alive.
func (h *Host) Live(prefix string) *Live {
	return h.newLive(func(host *C.plasmid_host, live **C.plasmid_live) status {
		return C.plasmid_host_live(host, chars(prefix), size(prefix), live)
	})
}

// Live returns a view of the shared keys with a prefix.
func (s Shared) Live(prefix string) *Live {
	return s.host.newLive(func(host *C.plasmid_host, live **C.plasmid_live) status {
		return C.plasmid_shared_live(host, chars(prefix), size(prefix), live)
	})
}

func (h *Host) newLive(create func(*C.plasmid_host, **C.plasmid_live) status) *Live {
	var handle *C.plasmid_live
	err := h.call(func(host *C.plasmid_host) status { return create(host, &handle) })
	live := &Live{h, handle}
	runtime.AddCleanup(live, func(handle *C.plasmid_live) { C.plasmid_live_free(handle) }, handle)
	must(err)
	return live
}

// Entries returns all keys, sorted by member and then by key.
func (l *Live) Entries() []Item {
	all, err := l.items(func(items **C.plasmid_items) status {
		return C.plasmid_live_entries(l.handle, items)
	})
	must(err)
	return all
}

// Owner returns the first of the [Live.Owners] of key, and whether there is one.
func (l *Live) Owner(key string) (string, bool) {
	if owners := l.Owners(key, 1); len(owners) > 0 {
		return owners[0], true
	}
	return "", false
}

// Owners chooses up to count of the members that have a key in the view. The key is any name, such
// as that of a job. Hosts that see the same members choose the same ones. This is no lock: a
// partition has an owner on each side.
func (l *Live) Owners(key string, count int) (ids []string) {
	all, err := l.items(func(items **C.plasmid_items) status {
		most := C.size_t(max(count, 0))
		return C.plasmid_live_owners(l.handle, chars(key), size(key), most, items)
	})
	must(err)
	for _, item := range all {
		ids = append(ids, item.Member)
	}
	return ids
}

// Diffs waits for the differences of the view, and ends like [Host.Changes]. The first one adds all
// keys. A slow reader gets one difference for all that it has missed.
func (l *Live) Diffs(ctx context.Context) iter.Seq2[Diff, error] {
	return func(yield func(Diff, error) bool) {
		defer runtime.KeepAlive(l)
		var diffs *C.plasmid_diffs
		// A handle whose creation has failed returns that error.
		C.plasmid_live_diffs(l.handle, &diffs)
		defer C.plasmid_diffs_free(diffs)
		next := func() (Diff, bool, error) { return l.nextDiff(diffs) }
		post := func(news *C.plasmid_news, ticket C.uint64_t) error {
			return check(&diffs, C.plasmid_diffs_post(diffs, news, ticket))
		}
		if err := readAll(ctx, l.host.watcher, next, post, yield); err != nil {
			yield(Diff{}, err)
		}
	}
}

func (l *Live) nextDiff(diffs *C.plasmid_diffs) (diff Diff, ok bool, err error) {
	all, err := l.items(func(items **C.plasmid_items) status {
		next := func() status { return C.plasmid_diffs_next(diffs, 0, items) }
		return holding(&l.host.watcher.woken, next)
	})
	if errors.Is(err, ErrTimedOut) || errors.Is(err, ErrClosed) {
		return diff, false, nil
	}
	for _, item := range all {
		switch {
		case item.OldValue == nil:
			diff.Added = append(diff.Added, item)
		case item.Value == nil:
			diff.Removed = append(diff.Removed, item)
		default:
			diff.Changed = append(diff.Changed, item)
		}
	}
	return diff, err == nil, err
}

func (l *Live) items(create func(**C.plasmid_items) status) ([]Item, error) {
	defer runtime.KeepAlive(l)
	collect()
	var items *C.plasmid_items
	err := check(&items, create(&items))
	defer C.plasmid_items_free(items)
	if err != nil {
		return nil, err
	}
	next := func(item *C.plasmid_item) status { return C.plasmid_items_next(items, item) }
	return collectAll(next, func(it *C.plasmid_item) Item {
		return Item{textOf(it.member), textOf(it.key), bytesOf(it.value), bytesOf(it.old_value)}
	}), nil
}
