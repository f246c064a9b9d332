package plasmid

// #include "declarations.h"
import "C"

// An Entry is one value or deletion of a key.
type Entry struct {
	Key     string
	Value   []byte // nil for a deletion
	Version uint64
}

// Entries returns the keys and values of a participant, sorted by key. For the host's own map, pass
// [Host.ID]. An unknown participant has none.
func (h *Host) Entries(participant string) []Entry {
	return h.ordered(participant, C.PLASMID_BY_KEY)
}

// Updates returns all stored changes of a participant, oldest first. They include replaced values
// and deletions.
func (h *Host) Updates(participant string) []Entry {
	return h.ordered(participant, C.PLASMID_BY_VERSION)
}

// History returns the stored values and deletions of a participant's key, newest first.
func (h *Host) History(participant, key string) []Entry {
	return h.entries(func(host *C.plasmid_host, entries **C.plasmid_entries) status {
		return C.plasmid_host_history(
			host, chars(participant), size(participant), chars(key), size(key), entries)
	})
}

func (h *Host) ordered(id string, order C.uint32_t) []Entry {
	return h.entries(func(host *C.plasmid_host, entries **C.plasmid_entries) status {
		return C.plasmid_host_entries(host, chars(id), size(id), order, entries)
	})
}

func (h *Host) entries(create func(*C.plasmid_host, **C.plasmid_entries) status) []Entry {
	var entries *C.plasmid_entries
	err := h.call(func(host *C.plasmid_host) status { return create(host, &entries) })
	defer C.plasmid_entries_free(entries)
	if !found(err) {
		return nil
	}
	return collectAll(
		func(entry *C.plasmid_entry) status { return C.plasmid_entries_next(entries, entry) },
		func(entry *C.plasmid_entry) Entry {
			return Entry{textOf(entry.key), bytesOf(entry.value), uint64(entry.version)}
		})
}

// GetFromAll returns the value of a key for each participant that has it, including this host and
// failed members.
func (h *Host) GetFromAll(key string) map[string][]byte {
	return h.values(func(host *C.plasmid_host, values **C.plasmid_values) status {
		return C.plasmid_host_get_from_all(host, chars(key), size(key), values)
	})
}

// GetFromAlive is like [Host.GetFromAll], but skips members that are suspect, failed or stopped.
func (h *Host) GetFromAlive(key string) map[string][]byte {
	return h.values(func(host *C.plasmid_host, values **C.plasmid_values) status {
		return C.plasmid_host_get_from_alive(host, chars(key), size(key), values)
	})
}

func (h *Host) values(create func(*C.plasmid_host, **C.plasmid_values) status) map[string][]byte {
	var values *C.plasmid_values
	err := h.call(func(host *C.plasmid_host) status { return create(host, &values) })
	defer C.plasmid_values_free(values)
	must(err)
	all := map[string][]byte{}
	collectAll(
		func(value *C.plasmid_value) status { return C.plasmid_values_next(values, value) },
		func(value *C.plasmid_value) struct{} {
			all[textOf(value.participant)] = bytesOf(value.value)
			return struct{}{}
		})
	return all
}

// HostStats are the counters of a host. A node has more, in [Node.Stats].
type HostStats struct {
	Conflicts      uint64 // messages that have revealed another process with this host's id
	Skipped        uint64 // times that received updates could not be applied
	Forgotten      uint64 // departed participants that the host no longer remembers
	SharedDropped  uint64 // live shared keys that a wrong clock has ended
	SharedRefusals uint64 // shared writes that were refused because of their writer's clock
	// Refused counts the refused messages by their error.
	Refused map[Code]uint64
	// RoomNeeded is the budget that the latest answer needed for its largest update, or 0.
	RoomNeeded int
}

var refusals = []Code{ErrMalformed, ErrForeign, ErrLimit, ErrUnsealed, ErrUnknownSecret}

// HostStats returns the counters of the host.
func (h *Host) HostStats() HostStats {
	stats := HostStats{Refused: map[Code]uint64{}}
	var room C.size_t
	var count C.uint64_t
	read := func(result status) uint64 {
		must(check(&h.handle, result))
		return uint64(count)
	}
	must(h.call(func(host *C.plasmid_host) status {
		stats.Conflicts = read(C.plasmid_host_conflicts(host, &count))
		stats.Skipped = read(C.plasmid_host_skipped(host, &count))
		stats.Forgotten = read(C.plasmid_host_forgotten(host, &count))
		stats.SharedDropped = read(C.plasmid_shared_dropped(host, &count))
		stats.SharedRefusals = read(C.plasmid_shared_refusals(host, &count))
		for _, code := range refusals {
			stats.Refused[code] = read(C.plasmid_host_refused_messages(host, status(code), &count))
		}
		return C.plasmid_host_room_needed(host, &room)
	}))
	stats.RoomNeeded = int(room)
	return stats
}
