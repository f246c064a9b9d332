package plasmid

// The frequent calls. They pass only numbers and pointers to bytes, so cgo has nothing to check,
// and no argument moves to the heap.

/*
#include "declarations.h"

#cgo noescape go_set
#cgo nocallback go_set
#cgo noescape go_get
#cgo nocallback go_get

typedef struct {
  plasmid_status status;
  uint64_t number;
} go_result;

enum { GO_OWN, GO_SHARED, GO_FROM };

static go_result go_set(uintptr_t handle, int map, _GoString_ key, const char *value, size_t len) {
  go_result result = {0, 0};
  result.status = (map == GO_OWN ? plasmid_host_set : plasmid_shared_set)(
      (plasmid_host *)handle, _GoStringPtr(key), _GoStringLen(key), value, len, &result.number);
  return result;
}

static go_result go_get(uintptr_t handle, int map, _GoString_ id, _GoString_ key, char *out,
                        size_t cap) {
  const plasmid_host *host = (const plasmid_host *)handle;
  size_t len = 0;
  plasmid_status status =
      map == GO_FROM ? plasmid_host_get_from(host, _GoStringPtr(id), _GoStringLen(id),
                                             _GoStringPtr(key), _GoStringLen(key), out, cap, &len)
                     : (map == GO_OWN ? plasmid_host_get : plasmid_shared_get)(
                           host, _GoStringPtr(key), _GoStringLen(key), out, cap, &len);
  return (go_result){status, len};
}
*/
import "C"

import (
	"runtime"
	"slices"
	"sync"
	"unsafe"
)

// The maps that a call can address.
const (
	ownMap    = C.GO_OWN
	sharedMap = C.GO_SHARED
	otherMap  = C.GO_FROM
)

// Set sets a key in the host's own map, and returns the version of this change. A host with a file
// returns when the change is on the disk. Set allocates nothing.
func (h *Host) Set(key string, value []byte) (uint64, error) { return h.set(ownMap, key, value) }

// Get returns the value of a key in the host's own map, and whether it has one.
func (h *Host) Get(key string) ([]byte, bool) { return h.get(ownMap, "", key) }

// GetFrom returns the value of a participant's key in the local copy, and whether it has one.
func (h *Host) GetFrom(participant, key string) ([]byte, bool) {
	return h.get(otherMap, participant, key)
}

// AppendGet is like [Host.Get], but appends the value to buffer. It allocates nothing if the value
// fits.
func (h *Host) AppendGet(buffer []byte, key string) ([]byte, bool) {
	return h.appendGet(buffer, ownMap, "", key)
}

// AppendGetFrom is like [Host.GetFrom], but appends the value to buffer.
func (h *Host) AppendGetFrom(buffer []byte, participant, key string) ([]byte, bool) {
	return h.appendGet(buffer, otherMap, participant, key)
}

func (h *Host) set(in C.int, key string, value []byte) (uint64, error) {
	handle := C.uintptr_t(uintptr(unsafe.Pointer(h.handle)))
	collect()
	result := h.setBesideOthers(handle, in, key, value)
	if result.status == C.PLASMID_LIMIT || result.status == C.PLASMID_INVALID_ARGUMENT {
		h.gate.Lock()
		defer h.gate.Unlock()
		result = C.go_set(handle, in, key, data(value), size(value))
	}
	err := check(&h.handle, result.status)
	runtime.KeepAlive(h)
	return uint64(result.number), err
}

// setBesideOthers is the first attempt of a write. See write.
func (h *Host) setBesideOthers(handle C.uintptr_t, in C.int, key string, value []byte) C.go_result {
	h.gate.RLock()
	defer h.gate.RUnlock()
	return C.go_set(handle, in, key, data(value), size(value))
}

func (h *Host) appendGet(buffer []byte, in C.int, id, key string) ([]byte, bool) {
	handle := C.uintptr_t(uintptr(unsafe.Pointer(h.handle)))
	for {
		collect()
		room := buffer[len(buffer):cap(buffer)]
		result := C.go_get(handle, in, id, key, data(room), size(room))
		runtime.KeepAlive(h)
		switch result.status {
		case C.PLASMID_OK:
			return buffer[:len(buffer)+int(result.number)], true
		case C.PLASMID_NOT_FOUND:
			return buffer, false
		case C.PLASMID_BUFFER_TOO_SHORT:
			buffer = slices.Grow(buffer, int(result.number))
		default:
			panic(&Error{Code: Code(result.status), Text: "a failed call has broken the host"})
		}
	}
}

// scratch has buffers for get, which thus needs one call even if it does not know the length.
var scratch = sync.Pool{New: func() any { return new([]byte) }}

// maxScratch keeps a rare large value out of the pool.
const maxScratch = 64 << 10

func (h *Host) get(in C.int, id, key string) ([]byte, bool) {
	buffer := scratch.Get().(*[]byte)
	lent, ok := h.appendGet(*buffer, in, id, key)
	var value []byte
	if cap(lent) > maxScratch {
		value = lent
	} else if ok {
		// The compiler does not clear the memory for a make that a copy follows.
		copied := make([]byte, len(lent))
		copy(copied, lent)
		value, *buffer = copied, lent[:0]
	}
	scratch.Put(buffer)
	if !ok {
		return nil, false
	}
	return value, true
}
