package plasmid

// Calls the C library, and converts its bytes, times and errors.

// #include "declarations.h"
import "C"

import (
	"cmp"
	"errors"
	"math"
	"sync"
	"time"
	"unsafe"
)

type status = C.plasmid_status

// check converts the status of a call on a handle, or of the call that has created the handle. The
// text of an error belongs to the handle, so the goroutine may have moved to another thread.
//
// The argument points to the handle's variable, because the call may be about to set it.
func check[Handle any](handle *Handle, result status) error {
	if result == C.PLASMID_OK {
		return nil
	}
	failure := &Error{Code: Code(result)}
	var text *C.plasmid_bytes
	var slice C.plasmid_slice
	failed := *(**C.char)(unsafe.Pointer(handle))
	C.plasmid_error_text(failed, result, &text)
	defer C.plasmid_bytes_free(text)
	C.plasmid_bytes_data(text, &slice)
	failure.Text = cmp.Or(textOf(slice), failure.Code.name())
	if failure.Code == ErrLimit {
		failure.Limit = limitName(failed)
	}
	return failure
}

// found reports whether a read has found something. Other errors mean that the host is unusable.
func found(err error) bool {
	if err != nil && !errors.Is(err, ErrNotFound) {
		panic(err)
	}
	return err == nil
}

// must is for calls that fail only if the host is unusable.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

// allocated returns a copy of the bytes that create has allocated.
func allocated(create func(**C.plasmid_bytes) status) ([]byte, error) {
	collect()
	var bytes *C.plasmid_bytes
	var slice C.plasmid_slice
	create(&bytes)
	defer C.plasmid_bytes_free(bytes)
	// A handle whose creation has failed returns that error.
	err := check(&bytes, C.plasmid_bytes_data(bytes, &slice))
	return bytesOf(slice), err
}

// collectAll converts the items of an iterator of the library.
func collectAll[Item, T any](next func(*Item) status, convert func(*Item) T) []T {
	var all []T
	item := new(Item)
	for {
		result := next(item)
		if result == C.PLASMID_NOT_FOUND {
			return all
		}
		if result != C.PLASMID_OK {
			panic(&Error{Code: Code(result), Text: "an iterator of the library has failed"})
		}
		all = append(all, convert(item))
	}
}

// chars points to the bytes of text. The library neither changes nor keeps them.
//
// Bytes are passed as *C.char. For an unsafe.Pointer, cgo would check the whole object around them,
// and panic if that has a pointer of its own.
func chars(text string) *C.char { return data(unsafe.Slice(unsafe.StringData(text), len(text))) }

func data(bytes []byte) *C.char {
	if len(bytes) == 0 {
		return nil
	}
	return (*C.char)(unsafe.Pointer(&bytes[0]))
}

// holding runs work under a lock. Unlike a plain Unlock, this also unlocks after a panic.
func holding[T any](lock sync.Locker, work func() T) T {
	lock.Lock()
	defer lock.Unlock()
	return work()
}

func size[T string | []byte](bytes T) C.size_t { return C.size_t(len(bytes)) }

func view(slice C.plasmid_slice) []byte {
	return unsafe.Slice((*byte)(unsafe.Pointer(slice.data)), slice.len)
}

func textOf(slice C.plasmid_slice) string { return string(view(slice)) }

// bytesOf returns a copy that is nil only if the slice is absent.
func bytesOf(slice C.plasmid_slice) []byte {
	if slice.data == nil {
		return nil
	}
	return append([]byte{}, view(slice)...)
}

func flag(on bool) C.uint32_t {
	if on {
		return 1
	}
	return 0
}

// millis rounds up, so that a short time does not become 0. A negative time becomes 0.
func millis(period time.Duration) C.uint64_t {
	if period <= 0 {
		return 0
	}
	return C.uint64_t((period-1)/time.Millisecond + 1)
}

func duration(ms uint64) time.Duration {
	return time.Duration(min(ms, uint64(math.MaxInt64/time.Millisecond))) * time.Millisecond
}

// nameOf returns the name of a constant of the library.
func nameOf(names []string, number int) string {
	if number < 1 || number > len(names) {
		return "unknown"
	}
	return names[number-1]
}

// limitName returns the name of the limit that a call on the handle has violated, or "" if that is
// unknown.
func limitName(handle *C.char) string {
	var name C.plasmid_slice
	C.plasmid_error_limit(handle, &name, nil, nil)
	return textOf(name)
}
