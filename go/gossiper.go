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
	// Interval is the time between two rounds that this member starts. The default is a second, or
	// a tenth of a shorter FailureTimeout.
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
	g := adoptGossiper(h, handle)
	for at := 0; err == nil && at < len(options.Seeds); at++ {
		err = g.AddSeed(options.Seeds[at])
	}
	if err != nil {
		g.Close()
		return nil, err
	}
	return g, nil
}

// GossiperFromEnv creates a gossiper and its [Gossiper.Host]. The variables PLASMID_ADVERTISE,
// PLASMID_SEEDS, PLASMID_SECRETS and so on override the defaults. [Options.Advertise] is the
// address at which the other members reach this one. No goroutine may change the environment
// meanwhile.
func GossiperFromEnv(defaults Options) (*Gossiper, error) {
	return createGossiper(defaults, true,
		func(config *C.plasmid_config, gossiper **C.plasmid_gossiper) status {
			return C.plasmid_gossiper_from_config(config, gossiper)
		})
}

func createGossiper(
	options Options, readsEnv bool, create func(*C.plasmid_config, **C.plasmid_gossiper) status,
) (*Gossiper, error) {
	config := options.config(options.ID)
	defer C.plasmid_config_free(config)
	if readsEnv {
		C.plasmid_config_read_env(config)
	}
	var handle *C.plasmid_gossiper
	var host *C.plasmid_host
	err := check(&handle, create(config, &handle))
	if err == nil {
		err = check(&host, C.plasmid_gossiper_host(handle, &host))
	}
	if err != nil {
		C.plasmid_host_free(host)
		C.plasmid_gossiper_free(handle)
		return nil, err
	}
	if options.Logger != nil {
		C.plasmid_host_keep_warnings(host)
	}
	return adoptGossiper(adopt(host, nil, options.Logger), handle), nil
}

// adoptGossiper returns a Gossiper that owns the handle.
func adoptGossiper(host *Host, handle *C.plasmid_gossiper) *Gossiper {
	g := &Gossiper{host: host, handle: handle}
	free := func(handle *C.plasmid_gossiper) { C.plasmid_gossiper_free(handle) }
	g.cleanup = runtime.AddCleanup(g, free, handle)
	return g
}

// Host returns the host for which this gossips.
func (g *Gossiper) Host() *Host { return g.host }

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

// OnSendError tells the gossiper that a datagram could not be sent to address. The host warns at
// most once a minute, and the datagram counts as lost.
func (g *Gossiper) OnSendError(address string, cause error) {
	reason := cause.Error()
	// A gossiper that cannot warn reports that in its next Transmit.
	_ = g.call(func(gossiper *C.plasmid_gossiper) status {
		return C.plasmid_gossiper_on_send_error(
			gossiper, chars(address), size(address), chars(reason), size(reason))
	})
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
// By default, the first hosts of a cluster are ready after three seconds. A host whose seeds are
// all silent does not become ready, unless it is one of its seeds.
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

// text returns the result of a getter that allocates.
func (g *Gossiper) text(get func(*C.plasmid_gossiper, **C.plasmid_bytes) status) (string, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.handle == nil {
		return "", closed("gossiper")
	}
	text, err := allocated(func(text **C.plasmid_bytes) status { return get(g.handle, text) })
	return string(text), err
}

// Metrics returns the counters in the text format of Prometheus. Serve them with the content type
// "text/plain; version=0.0.4".
func (g *Gossiper) Metrics() (string, error) {
	return g.text(func(gossiper *C.plasmid_gossiper, text **C.plasmid_bytes) status {
		return C.plasmid_gossiper_metrics(gossiper, text)
	})
}

// Problems returns what is wrong now, such as a silent seed, a sender with another secret, a slow
// link, or members with different limits. A closed gossiper has one problem, which says so.
func (g *Gossiper) Problems() []string {
	return problemsOf(g.text(func(gossiper *C.plasmid_gossiper, text **C.plasmid_bytes) status {
		return C.plasmid_gossiper_problems(gossiper, text)
	}))
}

// Report returns the counters, members, open channels, problems and last warnings as JSON.
func (g *Gossiper) Report() (string, error) {
	return g.text(func(gossiper *C.plasmid_gossiper, text **C.plasmid_bytes) status {
		return C.plasmid_gossiper_report(gossiper, text)
	})
}

// PollClose ends the membership, and closes the host. It returns true when that is done. Until
// then, keep the gossiper running, and call it again after each Transmit.
//
// A host with a file stays a member, and the others show it as stopped. Any other host leaves. The
// close ends when a member has confirmed the host's state, or after eight seconds. While that state
// is still on its way, it lasts up to five minutes.
//
// The error is [ErrUnconfirmed] if shared writes or messages of a host without a file may be lost.
// The host is closed even after an error.
func (g *Gossiper) PollClose() (bool, error) {
	var isOver C.uint32_t
	err := g.call(func(gossiper *C.plasmid_gossiper) status {
		return C.plasmid_gossiper_poll_close(gossiper, &isOver)
	})
	if isOver != 0 || err != nil {
		// This ends the calls that wait in Go.
		err = errors.Join(err, g.host.Close())
	}
	return isOver != 0, err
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
