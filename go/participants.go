package plasmid

// #include "declarations.h"
import "C"

import (
	"time"
)

// Presence says whether a participant is still part of the cluster.
type Presence int

// The keys of a participant that has left or was evicted are gone.
const (
	AnyPresence Presence = C.PLASMID_PARTICIPANT_ANY // for [Host.Participants]
	Present     Presence = C.PLASMID_PARTICIPANT_PRESENT
	Left        Presence = C.PLASMID_PARTICIPANT_LEFT
	Evicted     Presence = C.PLASMID_PARTICIPANT_EVICTED
)

func (p Presence) String() string { return nameOf([]string{"present", "left", "evicted"}, int(p)) }

// Participants returns the sorted ids of the participants with this presence, including the host's
// own. It panics if presence is none of the constants.
func (h *Host) Participants(presence Presence) []string {
	var all *C.plasmid_participants
	err := h.call(func(host *C.plasmid_host) status {
		return C.plasmid_host_participants(host, C.uint32_t(presence), &all)
	})
	defer C.plasmid_participants_free(all)
	must(err)
	return collectAll(
		func(one *C.plasmid_participant) status { return C.plasmid_participants_next(all, one) },
		func(one *C.plasmid_participant) string { return textOf(one.id) })
}

// A Participant reads what a host knows about the owner of one map. Each method returns the current
// value, and whether the host has one.
type Participant struct {
	host *Host
	id   string
}

// Participant returns a reader for the participant with this id, which may be the host's own.
func (h *Host) Participant(id string) Participant { return Participant{h, id} }

// A getter reads one number of a participant.
type getter func(host *C.plasmid_host, id *C.char, len C.size_t, out *C.uint64_t) status

func (p Participant) period(read getter) (time.Duration, bool) {
	ms, ok := p.number(read)
	return duration(ms), ok
}

func (p Participant) number(read getter) (uint64, bool) {
	number, err := p.host.number(func(host *C.plasmid_host, out *C.uint64_t) status {
		return read(host, chars(p.id), size(p.id), out)
	})
	return number, found(err)
}

// Presence returns whether the participant is present, has left or was evicted.
func (p Participant) Presence() (Presence, bool) {
	var presence C.uint32_t
	err := p.host.call(func(host *C.plasmid_host) status {
		return C.plasmid_host_presence(host, chars(p.id), size(p.id), &presence)
	})
	return Presence(presence), found(err)
}

// State returns whether a participant that is present is alive. The state comes from the host's
// node or gossiper, or from [Host.Mark].
func (p Participant) State() (State, bool) {
	var state C.uint32_t
	err := p.host.call(func(host *C.plasmid_host) status {
		return C.plasmid_host_member_state(host, chars(p.id), size(p.id), &state)
	})
	return State(state), found(err)
}

// Len returns the number of keys in the participant's map.
func (p Participant) Len() (int, bool) {
	var count C.size_t
	err := p.host.call(func(host *C.plasmid_host) status {
		return C.plasmid_host_key_count(host, chars(p.id), size(p.id), &count)
	})
	return int(count), found(err)
}

// Generation returns the number that increases when the participant starts over.
func (p Participant) Generation() (uint64, bool) {
	return p.number(func(h *C.plasmid_host, id *C.char, n C.size_t, out *C.uint64_t) status {
		return C.plasmid_host_generation_of(h, id, n, out)
	})
}

// MaxVersion returns the latest version in the host's copy of the map.
func (p Participant) MaxVersion() (uint64, bool) {
	return p.number(func(h *C.plasmid_host, id *C.char, n C.size_t, out *C.uint64_t) status {
		return C.plasmid_host_max_version(h, id, n, out)
	})
}

// CompactedVersion returns the version up to which the host's copy of the map is compacted.
func (p Participant) CompactedVersion() (uint64, bool) {
	return p.number(func(h *C.plasmid_host, id *C.char, n C.size_t, out *C.uint64_t) status {
		return C.plasmid_host_compacted_version(h, id, n, out)
	})
}

// AckedVersion returns the version of the host's own map that the participant has acknowledged.
func (p Participant) AckedVersion() (uint64, bool) {
	return p.number(func(h *C.plasmid_host, id *C.char, n C.size_t, out *C.uint64_t) status {
		return C.plasmid_host_acked_version(h, id, n, out)
	})
}

// LastHeard returns the time since the participant was last known to be alive.
func (p Participant) LastHeard() (time.Duration, bool) {
	return p.period(func(h *C.plasmid_host, id *C.char, n C.size_t, out *C.uint64_t) status {
		return C.plasmid_host_last_heard(h, id, n, out)
	})
}

// Staleness returns the time since the host's copy of the map was last known to be complete.
func (p Participant) Staleness() (time.Duration, bool) {
	return p.period(func(h *C.plasmid_host, id *C.char, n C.size_t, out *C.uint64_t) status {
		return C.plasmid_host_staleness(h, id, n, out)
	})
}

// Mark sets the state of another member, for programs with a failure detector of their own. Live
// views and changes follow the state. It is neither gossiped nor stored. Mark does nothing for a
// participant that is not present, and returns [ErrInvalid] on a node.
func (h *Host) Mark(participant string, state State) error {
	return h.callAlone(func(host *C.plasmid_host) status {
		return C.plasmid_host_mark(host, chars(participant), size(participant), C.uint32_t(state))
	})
}

// AckedBy returns the number of peers that have acknowledged the host's own map up to a version.
func (h *Host) AckedBy(version uint64) int {
	count, err := h.number(func(host *C.plasmid_host, count *C.uint64_t) status {
		return C.plasmid_host_acked_by(host, C.uint64_t(version), count)
	})
	must(err)
	return int(count)
}

// MaxIDBytes is the maximum length of a participant's id.
const MaxIDBytes = C.PLASMID_MAX_ID_BYTES
