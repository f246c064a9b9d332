package plasmid

// #include "declarations.h"
import "C"

import "time"

// Totals are named sums to which every member can add. An amount stays when its process closes, is
// killed or is replaced. Every total ends, so a count that must never be lost belongs in a
// database.
type Totals struct {
	host   *Host
	prefix string
}

// Totals returns the totals whose keys start with prefix.
func (h *Host) Totals(prefix string) Totals { return Totals{h, prefix} }

// Add adds amount to a total, and returns the total that this host knows. It never waits for a
// peer. The total ends ttl after its first add, and the ttl of later adds is unused.
//
// The error is [ErrLimit] for an overflow, and for a new total that finds no room.
func (t Totals) Add(name string, amount int64, ttl time.Duration) (int64, error) {
	if ttl <= 0 {
		return 0, invalid("the TTL of a total must be positive: %v", ttl)
	}
	var total C.int64_t
	_, err := t.host.write(func(host *C.plasmid_host, _ *C.uint64_t) status {
		return C.plasmid_total_add(host, chars(t.prefix), size(t.prefix), chars(name), size(name),
			C.int64_t(amount), millis(ttl), &total)
	})
	return int64(total), err
}

// Get returns a total, or 0 if there is none. It fails if the adds of several hosts together exceed
// 64 bits.
func (t Totals) Get(name string) (int64, error) {
	total, _, err := t.get(name)
	return total, err
}

// TTL returns the time until a total ends, or 0 if there is none. It fails like [Totals.Get].
func (t Totals) TTL(name string) (time.Duration, error) {
	_, ms, err := t.get(name)
	return duration(ms), err
}

func (t Totals) get(name string) (int64, uint64, error) {
	var total C.int64_t
	ms, err := t.host.number(func(host *C.plasmid_host, ms *C.uint64_t) status {
		return C.plasmid_total_get(
			host, chars(t.prefix), size(t.prefix), chars(name), size(name), &total, ms)
	})
	return int64(total), ms, err
}

// Names returns the names of all totals, sorted, and without the prefix.
func (t Totals) Names() []string {
	var all *C.plasmid_items
	err := t.host.call(func(host *C.plasmid_host) status {
		return C.plasmid_total_names(host, chars(t.prefix), size(t.prefix), &all)
	})
	defer C.plasmid_items_free(all)
	must(err)
	return collectAll(
		func(item *C.plasmid_item) status { return C.plasmid_items_next(all, item) },
		func(item *C.plasmid_item) string { return textOf(item.key) })
}

// Clear ends a total now, at all hosts. An add that races with it may count or not.
func (t Totals) Clear(name string) error {
	_, err := t.host.write(func(host *C.plasmid_host, _ *C.uint64_t) status {
		return C.plasmid_total_clear(host, chars(t.prefix), size(t.prefix), chars(name), size(name))
	})
	return err
}

// ClearAll ends all totals with this prefix. That takes one write, however many they are.
func (t Totals) ClearAll() error {
	_, err := t.host.write(func(host *C.plasmid_host, _ *C.uint64_t) status {
		return C.plasmid_total_clear_all(host, chars(t.prefix), size(t.prefix))
	})
	return err
}
