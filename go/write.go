package plasmid

// #include "declarations.h"
import "C"

import (
	"bytes"
	"errors"
	"fmt"
	"runtime"
	"time"
)

// SetTTL is like [Host.Set], but the host deletes the key after ttl. A later change of the key
// cancels that.
func (h *Host) SetTTL(key string, value []byte, ttl time.Duration) (uint64, error) {
	if ttl < 0 {
		return 0, invalid("the TTL is negative: %v", ttl)
	}
	return h.write(func(host *C.plasmid_host, version *C.uint64_t) status {
		return C.plasmid_host_set_expiring(
			host, chars(key), size(key), data(value), size(value), millis(ttl), version)
	})
}

// Delete deletes a key from the host's own map, and returns the map's version.
func (h *Host) Delete(key string) (uint64, error) {
	return h.write(func(host *C.plasmid_host, version *C.uint64_t) status {
		return C.plasmid_host_delete(host, chars(key), size(key), version)
	})
}

// A Batch is a list of changes for [Host.Commit]. Its zero value is empty. A later change of a key
// replaces an earlier one.
type Batch struct{ changes []batched }

type batched struct {
	key      string
	value    []byte
	isDelete bool
}

// Set adds a write to the batch.
func (b *Batch) Set(key string, value []byte) {
	b.changes = append(b.changes, batched{key: key, value: bytes.Clone(value)})
}

// Delete adds a deletion to the batch.
func (b *Batch) Delete(key string) {
	b.changes = append(b.changes, batched{key: key, isDelete: true})
}

// Commit applies a batch to the host's own map, and returns the map's version. Readers at every
// host see either all of its changes or none.
func (h *Host) Commit(batch Batch) (uint64, error) {
	var handle *C.plasmid_batch
	err := h.call(func(host *C.plasmid_host) status { return C.plasmid_batch_new(host, &handle) })
	defer C.plasmid_batch_free(handle)
	defer runtime.KeepAlive(h)
	for _, change := range batch.changes {
		key, value := change.key, change.value
		if err != nil {
			break
		} else if change.isDelete {
			err = check(&handle, C.plasmid_batch_delete(handle, chars(key), size(key)))
		} else {
			result := C.plasmid_batch_set(handle, chars(key), size(key), data(value), size(value))
			err = check(&handle, result)
		}
	}
	var version C.uint64_t
	if err == nil {
		err = check(&handle, C.plasmid_batch_commit(handle, &version))
	}
	return uint64(version), err
}

// All makes [Host.Compact] compact the whole map.
const All uint64 = 1<<64 - 1

// Compact removes replaced values and records of deleted keys from the host's own map, up to a
// version or [All]. It returns the version that it has reached. By default, this is automatic.
func (h *Host) Compact(upTo uint64) (uint64, error) {
	return h.write(func(host *C.plasmid_host, version *C.uint64_t) status {
		return C.plasmid_host_compact(host, C.uint64_t(upTo), version)
	})
}

// Leave empties the host's own map, and refuses writes to it until [Host.Renew]. It returns the
// version of the departure, for [Host.WaitSeen]. A node has its own method, [Node.Leave].
func (h *Host) Leave() (uint64, error) {
	return h.write(func(host *C.plasmid_host, version *C.uint64_t) status {
		return C.plasmid_host_leave(host, version)
	})
}

// Renew starts a new generation, and returns it. This ends [ErrLeft] and [ErrConflict].
func (h *Host) Renew() (uint64, error) {
	return h.write(func(host *C.plasmid_host, generation *C.uint64_t) status {
		return C.plasmid_host_renew(host, generation)
	})
}

// Evict makes all hosts drop a participant that is gone for good. If it still runs, it rejoins.
// Evict returns the version of the host's own map.
func (h *Host) Evict(participant string) (uint64, error) {
	version, err := h.write(func(host *C.plasmid_host, version *C.uint64_t) status {
		return C.plasmid_host_evict(host, chars(participant), size(participant), version)
	})
	if errors.Is(err, ErrNotFound) {
		// Any read can replace the library's text for this code.
		text := fmt.Sprintf("there is no participant %q", participant)
		err = &Error{Code: ErrNotFound, Text: text}
	}
	return version, err
}
