package plasmid

// #include "declarations.h"
import "C"

import (
	"errors"
	"log/slog"
	"runtime"
	"sync"
	"time"
)

// A Host is the state of one participant: its own map, copies of the maps of all others, and the
// shared map. A host without a [Node] opens no connections. The program carries its messages, and
// calls [Host.Tick].
type Host struct {
	// Only the collector frees the handle, so no call needs a lock against Close. In return, every
	// call must keep the Host reachable until it has returned.
	handle *C.plasmid_host
	*resources
	// The handle keeps only the latest error text for each code. See write.
	gate sync.RWMutex
}

// resources are what Close releases. They do not refer to their Host, so the collector can find a
// Host that the program has dropped.
type resources struct {
	host      *C.plasmid_host
	node      *nodeHandle // nil for a host without a node
	watcher   *watcher
	logger    *slog.Logger
	closeOnce sync.Once
}

// NewHost creates a host without a node. It needs [Options.ID]. With [Options.Path], it resumes
// from that file.
func NewHost(options Options) (*Host, error) {
	return createHost(options, func(config *C.plasmid_config, host **C.plasmid_host) status {
		return C.plasmid_host_new(chars(options.ID), size(options.ID), config, host)
	})
}

// Restore creates a host in memory from the result of [Host.Snapshot], which also has its id. The
// host starts a new generation, so peers replace their copies with the restored map.
func Restore(snapshot []byte, options Options) (*Host, error) {
	if options.ID != "" {
		return nil, invalid("the id of a restored host comes from its snapshot: leave ID empty")
	}
	return createHost(options, func(config *C.plasmid_config, host **C.plasmid_host) status {
		return C.plasmid_host_restore(data(snapshot), size(snapshot), config, host)
	})
}

func createHost(
	options Options, create func(*C.plasmid_config, **C.plasmid_host) status,
) (*Host, error) {
	config := options.config("")
	defer C.plasmid_config_free(config)
	var handle *C.plasmid_host
	if err := check(&handle, create(config, &handle)); err != nil {
		C.plasmid_host_free(handle)
		return nil, err
	}
	if options.Logger != nil {
		C.plasmid_host_keep_warnings(handle)
	}
	return adopt(handle, nil, options.Logger), nil
}

// adopt returns a Host that owns the handles.
func adopt(handle *C.plasmid_host, node *nodeHandle, logger *slog.Logger) *Host {
	h := &Host{handle: handle, resources: &resources{
		host:    handle,
		node:    node,
		watcher: newWatcher(handle),
		logger:  logger,
	}}
	// Closing can take two seconds, which must not delay the cleanups of other objects.
	runtime.AddCleanup(h, func(r *resources) { go r.free() }, h.resources)
	return h
}

// Close makes the host read-only, saves and releases its file, and ends all waiting calls.
//
// A node first hands its state to three other nodes. docs/lifecycle.md says how long that can take.
// A node with [Options.Path] remains a member, and can restart from its file. Any other node leaves
// the cluster, and its keys disappear. A write that races with Close is handed over, or it fails
// with [ErrClosed] or [ErrLeft].
//
// Close returns [ErrUnconfirmed] if the shared writes or messages of a node may be lost, unless the
// cluster ends with it.
//
// The host is closed even after an error. Further calls wait for the first one, and return nil.
func (h *Host) Close() error {
	defer runtime.KeepAlive(h)
	return h.close(false)
}

func (r *resources) close(isForgotten bool) (err error) {
	r.closeOnce.Do(func() {
		if r.node != nil {
			if isForgotten {
				r.warn("the program has dropped a running node, so the garbage collector closes " +
					"it: keep the node until you call Close")
			}
			err = r.node.close()
		} else {
			err = check(&r.host, C.plasmid_host_close(r.host))
		}
		r.watcher.stop()
		if r.node != nil {
			r.node.free()
		}
	})
	// The logger's handler may call Close too, so it runs outside closeOnce.
	r.logKeptWarnings()
	return err
}

// free runs when the program has dropped the Host.
func (r *resources) free() {
	if err := r.close(true); err != nil {
		r.warn("the garbage collector could not close a host: " + err.Error())
	}
	if r.node != nil {
		<-r.node.logEnded // The log reads the id of the host.
	}
	C.plasmid_host_free(r.host)
}

// id is empty if a failed call has broken the host.
func (r *resources) id() string {
	id := make([]byte, MaxIDBytes)
	var length C.size_t
	C.plasmid_host_id(r.host, data(id), size(id), &length)
	return string(id[:length])
}

// call runs a function of the library on the host.
func (h *Host) call(function func(*C.plasmid_host) status) error {
	handle := h.handle
	collect()
	var err error
	if result := function(handle); result != C.PLASMID_OK {
		err = check(&h.handle, result)
	}
	runtime.KeepAlive(h)
	return err
}

// callAlone is like call, but no write can replace the text of its error.
func (h *Host) callAlone(function func(*C.plasmid_host) status) error {
	h.gate.Lock()
	defer h.gate.Unlock()
	return h.call(function)
}

// number runs a function that reads a number.
func (h *Host) number(function func(*C.plasmid_host, *C.uint64_t) status) (uint64, error) {
	var number C.uint64_t
	err := h.call(func(host *C.plasmid_host) status { return function(host, &number) })
	return uint64(number), err
}

// write runs a function that changes the host and returns a number. Writes run concurrently, so
// that they can share a disk sync. Thus the text of an error may be that of another write. If the
// text depends on the arguments, the write has changed nothing, and runs again alone.
func (h *Host) write(function func(*C.plasmid_host, *C.uint64_t) status) (uint64, error) {
	var number C.uint64_t
	attempt := func(host *C.plasmid_host) status { return function(host, &number) }
	err := holding(h.gate.RLocker(), func() error { return h.call(attempt) })
	if errors.Is(err, ErrLimit) || errors.Is(err, ErrInvalid) {
		err = h.callAlone(attempt)
	}
	return uint64(number), err
}

// ID returns the id of the host's own participant. A node's default id can gain a suffix until
// [Node.WaitReady] returns. Later, it changes only if a running member turns out to have the same.
func (h *Host) ID() string {
	defer runtime.KeepAlive(h)
	return h.id()
}

// Tick deletes expired keys, evicts silent participants, and saves a relaxed host. Without a node,
// call it with [time.Now] about once a second. A time outside the last second of the system's clock
// is a time of your own, and the host's time then stands still until the next tick.
func (h *Host) Tick(now time.Time) error {
	ms := now.UnixMilli()
	if ms < 0 {
		return invalid("the time of a tick is before 1970: %v", now)
	}
	defer h.logWarnings()
	return h.call(func(host *C.plasmid_host) status {
		return C.plasmid_host_tick(host, C.uint64_t(ms))
	})
}

// Snapshot returns the host's whole state, for [Restore].
func (h *Host) Snapshot() ([]byte, error) {
	defer runtime.KeepAlive(h)
	handle := h.handle
	return allocated(func(bytes **C.plasmid_bytes) status {
		return C.plasmid_host_snapshot(handle, bytes)
	})
}

// NewSecret returns a random secret as 64 hexadecimal digits. Give it to all nodes of a cluster.
func NewSecret() (string, error) {
	secret := make([]byte, C.PLASMID_SECRET_CHARS)
	var length C.size_t
	if result := C.plasmid_new_secret(data(secret), size(secret), &length); result != C.PLASMID_OK {
		return "", &Error{Code: Code(result), Text: "the system provides no random numbers"}
	}
	return string(secret[:length]), nil
}

// SetSecrets replaces the secrets of a running host. To rotate a secret, call it three times on
// every host: with (old, new), then (new, old), then (new). Finish each step on all hosts first.
func (h *Host) SetSecrets(secrets ...string) error {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	slices := make([]C.plasmid_slice, len(secrets)+1)
	for at, secret := range secrets {
		// C may see a pointer to Go's memory inside a struct only while it is pinned.
		pinner.Pin(chars(secret))
		slices[at] = C.plasmid_slice{data: chars(secret), len: size(secret)}
	}
	return h.callAlone(func(host *C.plasmid_host) status {
		return C.plasmid_host_set_secrets(host, &slices[0], C.size_t(len(secrets)))
	})
}

// SetSecretsFile is like [Host.SetSecrets], with the secrets in a file. It has the form of
// [Options.SecretsFile]. After an error, the host keeps its secrets.
func (h *Host) SetSecretsFile(path string) error {
	return h.callAlone(func(host *C.plasmid_host) status {
		return C.plasmid_host_set_secrets_file(host, chars(path), size(path))
	})
}

// Version returns the version of the linked library, such as "0.2.0".
func Version() string { return C.GoString(C.plasmid_version()) }
