package plasmid

// #include "declarations.h"
import "C"

import (
	"context"
	"errors"
	"runtime"
)

// waitFor calls poll at each news, until that returns something else than ErrTimedOut.
func (h *Host) waitFor(ctx context.Context, poll func() error) error {
	defer runtime.KeepAlive(h)
	for {
		news, err := h.watcher.next()
		if err != nil {
			return err
		}
		err = holding(&h.watcher.woken, poll)
		if !errors.Is(err, ErrTimedOut) {
			return err
		}
		select {
		case <-news:
		case <-ctx.Done():
			// The reason may have changed since the last news.
			if last := holding(&h.watcher.woken, poll); errors.Is(last, ErrTimedOut) {
				err = last
			}
			return interrupted(ctx, err)
		}
	}
}

// WaitSeen waits until other hosts have this host's data, so that the data outlives this process.
// A node or another goroutine must gossip meanwhile.
//
// With the version of a write to the own map, the data is that map up to the version. With 0 or the
// version of a shared write, it is the whole state at the time of the call. Only nodes and streams
// can confirm the whole state.
//
// With 0 peers, WaitSeen waits for three, or for all live ones if there are fewer, but for at least
// one. A node then also waits for another machine while one is alive.
//
// After the deadline of ctx, the error names a host that has not confirmed. It is both
// [ErrTimedOut] and [context.DeadlineExceeded]. If peers refuse a write, and too few others are
// left, the error is [ErrLimit].
func (h *Host) WaitSeen(ctx context.Context, version uint64, peers int) error {
	return h.WaitSeenBy(ctx, version, Quorum{Peers: peers})
}

// Quorum names the hosts that must confirm in [Host.WaitSeenBy].
type Quorum struct {
	// Peers is the number of peers, as in [Host.WaitSeen]. They can all run on this machine.
	Peers int
	// All demands all live members instead. A node that is ready and alone then needs nobody.
	All bool
	// Machines is the number of other machines on which a node must confirm too. With 1, the data
	// outlives this machine. Only the host of a node can wait for that.
	Machines int
}

// WaitSeenBy is like [Host.WaitSeen], but can also wait for other machines, or for all members.
func (h *Host) WaitSeenBy(ctx context.Context, version uint64, quorum Quorum) error {
	if quorum.Peers < 0 {
		return invalid("the number of peers is negative: %d", quorum.Peers)
	}
	if quorum.Machines < 0 {
		return invalid("the number of machines is negative: %d", quorum.Machines)
	}
	peers, machines := C.uint64_t(quorum.Peers), C.uint64_t(quorum.Machines)
	if quorum.All {
		peers = ^C.uint64_t(0)
	}
	var receipt *C.plasmid_receipt
	err := holding(&h.watcher.woken, func() error {
		return h.call(func(host *C.plasmid_host) status {
			return C.plasmid_receipt_new_by(host, C.uint64_t(version), peers, machines, &receipt)
		})
	})
	defer func() {
		h.watcher.woken.Lock()
		defer h.watcher.woken.Unlock()
		C.plasmid_receipt_free(receipt)
	}()
	if err != nil {
		return err
	}
	return h.waitFor(ctx, func() error {
		return check(&receipt, C.plasmid_receipt_wait(receipt, 0))
	})
}
