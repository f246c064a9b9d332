package plasmid

// #include "declarations.h"
import "C"

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"runtime"
	"sync"
	"time"
)

// MaxAddressBytes is the maximum length of a gossiper's address.
const MaxAddressBytes = C.PLASMID_MAX_ADDRESS_BYTES

// maxSeeds is the number of seeds beyond which the library replaces old ones.
const maxSeeds = 1024

// GossiperOptions configure a [Gossiper]. Only Address is required.
type GossiperOptions struct {
	// Address is where the other members reach this one: any bytes that the program can send to.
	Address string
	// Seeds are addresses at which members may be found. Give all members the same two or three.
	Seeds []string
	// Budget is the maximum size of a datagram. It must be the same for all members. The default is
	// [DatagramBytes].
	Budget int
	// Interval is the time between two rounds that this member starts. The default is a second.
	Interval time.Duration
	// BytesPerSecond is the most that this member sends on average, and about the most that the
	// others send to it. By default, there is no limit.
	BytesPerSecond uint64
	// FailureTimeout is how long this member can be silent before the others show it as failed. The
	// default is the longest of 10 s, ten intervals, and the time to send ten full datagrams.
	FailureTimeout time.Duration
	// EvictAfter stands in for [Options.EvictAfter] if the host has none. A negative time means
	// never. The default is 360 failure timeouts, and at least an hour.
	EvictAfter time.Duration
}

// A Datagram is what a [Gossiper] wants the program to send.
type Datagram struct {
	// Address comes from a peer or a seed. Drop the datagram if you cannot send there.
	Address string
	Data    []byte
}

// A Gossiper runs a whole cluster over the program's own transport of datagrams. It finds the peers
// of a host, ticks it, keeps it up to date, and notices which members have failed. It does no
// network I/O. Several goroutines can use it, so one that has written a key can transmit at once.
type Gossiper struct {
	host    *Host // the collector would close it
	mu      sync.Mutex
	handle  *C.plasmid_gossiper // nil after Close
	buffer  []byte              // grows to the longest datagram
	cleanup runtime.Cleanup
}

// NewGossiper starts to gossip for a host that has no node and no other gossiper.
func (h *Host) NewGossiper(options GossiperOptions) (*Gossiper, error) {
	if options.Budget < 0 || options.Interval < 0 || options.FailureTimeout < 0 {
		return nil, invalid("Budget, Interval and FailureTimeout must not be negative")
	}
	others := map[string]bool{}
	for _, seed := range options.Seeds {
		others[seed] = true
	}
	delete(others, options.Address)
	if len(others) > maxSeeds {
		text := fmt.Sprintf("seeds must have at most %d addresses", maxSeeds)
		return nil, &Error{Code: ErrLimit, Limit: "seeds", Text: text}
	}
	numbers := C.plasmid_gossiper_options{
		budget:             C.size_t(options.Budget),
		interval_ms:        millis(options.Interval),
		bytes_per_second:   C.uint64_t(options.BytesPerSecond),
		failure_timeout_ms: millis(options.FailureTimeout),
		evict_after_ms:     millis(options.EvictAfter),
	}
	if options.EvictAfter < 0 {
		numbers.evict_after_ms = math.MaxUint64
	}
	var handle *C.plasmid_gossiper
	err := check(&handle, C.plasmid_gossiper_new(
		h.handle, chars(options.Address), size(options.Address), &numbers, &handle))
	g := &Gossiper{host: h, handle: handle}
	free := func(handle *C.plasmid_gossiper) { C.plasmid_gossiper_free(handle) }
	g.cleanup = runtime.AddCleanup(g, free, handle)
	for at := 0; err == nil && at < len(options.Seeds); at++ {
		err = g.AddSeed(options.Seeds[at])
	}
	if err != nil {
		g.Close()
		return nil, err
	}
	return g, nil
}

// call runs a function of the library. The unlock keeps the gossiper from the collector until then.
func (g *Gossiper) call(function func(*C.plasmid_gossiper) status) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	collect()
	if g.handle == nil {
		return closed("gossiper")
	}
	return check(&g.handle, function(g.handle))
}

// callAt is like call, for a function that ticks the host.
func (g *Gossiper) callAt(
	now time.Time, function func(*C.plasmid_gossiper, C.uint64_t) status,
) error {
	ms := now.UnixMilli()
	if ms < 0 {
		return invalid("the time is before 1970: %v", now)
	}
	defer g.host.logWarnings()
	return g.call(func(it *C.plasmid_gossiper) status { return function(it, C.uint64_t(ms)) })
}

// AddSeed adds an address at which a member may be found. The next Transmit calls it, even if it is
// a seed already. Beyond 1,024 seeds, this replaces the oldest one after the first 64.
func (g *Gossiper) AddSeed(address string) error {
	return g.call(func(gossiper *C.plasmid_gossiper) status {
		return C.plasmid_gossiper_add_seed(gossiper, chars(address), size(address))
	})
}

// RemoveSeed stops calling an address as a seed. A member at that address stays a member.
func (g *Gossiper) RemoveSeed(address string) error {
	return g.call(func(gossiper *C.plasmid_gossiper) status {
		return C.plasmid_gossiper_remove_seed(gossiper, chars(address), size(address))
	})
}

// Receive handles a datagram from the address sender. Pass [time.Now], and call Transmit next.
//
// Anybody can send a datagram, so an invalid one is no error. The host counts it, and warns at most
// once a minute. [Options.Logger] says where the warning goes.
func (g *Gossiper) Receive(datagram []byte, sender string, now time.Time) error {
	return g.callAt(now, func(gossiper *C.plasmid_gossiper, ms C.uint64_t) status {
		return C.plasmid_gossiper_receive(
			gossiper, data(datagram), size(datagram), chars(sender), size(sender), ms)
	})
}

// Transmit returns the datagrams to send now, which the caller may keep. Call it with [time.Now]
// after Receive, after a write, and at the timeout.
func (g *Gossiper) Transmit(now time.Time) (all []Datagram, err error) {
	err = g.callAt(now, func(gossiper *C.plasmid_gossiper, ms C.uint64_t) status {
		to := make([]byte, MaxAddressBytes)
		var length, toLen C.size_t
		for {
			result := C.plasmid_gossiper_transmit(
				gossiper, data(g.buffer), size(g.buffer), &length, data(to), size(to), &toLen, ms)
			switch {
			case result == C.PLASMID_BUFFER_TOO_SHORT:
				g.buffer = make([]byte, length)
			case result != C.PLASMID_OK || length == 0:
				return result
			default:
				all = append(all, Datagram{string(to[:toLen]), bytes.Clone(g.buffer[:length])})
			}
		}
	})
	return all, err
}

// Timeout returns the time from the last call until Transmit has work, if nothing arrives and
// nothing is written. It is at most a second. After Close it is zero, and Transmit has the error.
func (g *Gossiper) Timeout() time.Duration {
	var ms C.uint64_t
	err := g.call(func(gossiper *C.plasmid_gossiper) status {
		return C.plasmid_gossiper_timeout(gossiper, &ms)
	})
	if !errors.Is(err, ErrClosed) {
		must(err)
	}
	return duration(uint64(ms))
}

// IsReady reports whether the host has the members and the keys of its cluster. It stays ready.
//
// The first hosts of a cluster are ready after three intervals. A host whose seeds are all silent
// does not become ready, unless it is one of its seeds.
func (g *Gossiper) IsReady() (bool, error) {
	var isReady C.uint32_t
	err := g.call(func(gossiper *C.plasmid_gossiper) status {
		return C.plasmid_gossiper_is_ready(gossiper, &isReady)
	})
	return isReady != 0, err
}

// Members returns all members, including this host, sorted by id. A closed gossiper has none.
func (g *Gossiper) Members() []Member {
	var all *C.plasmid_members
	err := g.call(func(gossiper *C.plasmid_gossiper) status {
		return C.plasmid_gossiper_members(gossiper, &all)
	})
	return takeMembers(all, err)
}

// Counters returns the numbers for monitoring by name, such as "members_alive" and "bytes_in".
// A closed gossiper has none.
func (g *Gossiper) Counters() map[string]uint64 {
	var all *C.plasmid_counters
	err := g.call(func(gossiper *C.plasmid_gossiper) status {
		return C.plasmid_gossiper_counters(gossiper, &all)
	})
	return takeCounters(all, err)
}

// HasLeft reports whether the program can stop after [Host.Leave], or after [Host.Close] of a host
// with a file. That is so when a member that stays has confirmed the host's whole state, or when
// nobody is left to tell. Set a deadline.
//
// After such a close, the gossiper works for two more intervals, and at least two seconds, so that
// its live members show the host as stopped.
func (g *Gossiper) HasLeft() (bool, error) {
	var hasLeft C.uint32_t
	err := g.call(func(gossiper *C.plasmid_gossiper) status {
		return C.plasmid_gossiper_has_left(gossiper, &hasLeft)
	})
	return hasLeft != 0, err
}

// Close frees the gossiper, and returns nil. Other methods then return [ErrClosed]. The host stays
// open, and does not leave.
func (g *Gossiper) Close() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cleanup.Stop()
	C.plasmid_gossiper_free(g.handle)
	g.handle = nil
	return nil
}
