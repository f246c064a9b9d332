package plasmid

// #include "declarations.h"
import "C"

import (
	"math"
	"runtime"
	"time"
)

// Shared is the map that every host can write. A value remains after its writer has left. The last
// writer wins, according to the clocks of the hosts.
//
// A new node starts with an empty shared map. So do not write defaults at startup, because they
// would replace the cluster's values. See [Node.WaitReady].
type Shared struct{ host *Host }

// Shared returns the shared map.
func (h *Host) Shared() Shared { return Shared{h} }

// Set sets a key of 1 to 128 bytes, and returns the version of this write.
func (s Shared) Set(key string, value []byte) (uint64, error) {
	return s.host.set(sharedMap, key, value)
}

// SetTTL is like [Shared.Set], but each host hides the value after ttl.
func (s Shared) SetTTL(key string, value []byte, ttl time.Duration) (uint64, error) {
	if ttl < 0 {
		return 0, invalid("the TTL is negative: %v", ttl)
	}
	return s.host.write(func(host *C.plasmid_host, version *C.uint64_t) status {
		return C.plasmid_shared_set_expiring(
			host, chars(key), size(key), data(value), size(value), millis(ttl), version)
	})
}

// Delete deletes a key at all hosts. It returns the version of the deletion, or 0 if the key had no
// value.
func (s Shared) Delete(key string) (uint64, error) {
	return s.host.write(func(host *C.plasmid_host, version *C.uint64_t) status {
		return C.plasmid_shared_delete(host, chars(key), size(key), version)
	})
}

// Get returns the value of a key, and whether it has one.
func (s Shared) Get(key string) ([]byte, bool) { return s.host.get(sharedMap, "", key) }

// AppendGet is like [Shared.Get], but appends the value to buffer.
func (s Shared) AppendGet(buffer []byte, key string) ([]byte, bool) {
	return s.host.appendGet(buffer, sharedMap, "", key)
}

// TTL returns the time until the value of a key expires. It returns false if the key has no value,
// or a value without a TTL.
func (s Shared) TTL(key string) (time.Duration, bool) {
	ms, err := s.host.number(func(host *C.plasmid_host, ms *C.uint64_t) status {
		return C.plasmid_shared_ttl(host, chars(key), size(key), ms)
	})
	if !found(err) || ms == math.MaxUint64 {
		return 0, false
	}
	return duration(ms), true
}

// Entries returns all keys and values, sorted by key.
func (s Shared) Entries() []Entry {
	return s.host.entries(func(host *C.plasmid_host, entries **C.plasmid_entries) status {
		return C.plasmid_shared_entries(host, entries)
	})
}

// Len returns the number of keys.
func (s Shared) Len() int {
	var count C.size_t
	must(s.host.call(func(host *C.plasmid_host) status {
		return C.plasmid_shared_key_count(host, &count)
	}))
	return int(count)
}

// LastRefusal describes the latest write that was refused because its writer's clock was too far
// ahead. It is empty if there is none.
func (s Shared) LastRefusal() string {
	defer runtime.KeepAlive(s.host)
	text, err := allocated(func(text **C.plasmid_bytes) status {
		return C.plasmid_shared_last_refusal_bytes(s.host.handle, text)
	})
	found(err)
	return string(text)
}
