package plasmid

// #include <plasmid.h>
import "C"

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"time"
)

// waitFor calls poll at each news, until that returns something else than ErrTimedOut. The turn
// may be nil.
func (h *Host) waitFor(ctx context.Context, turn *turn, poll func() error) error {
	defer runtime.KeepAlive(h)
	for {
		news, err := h.watcher.next()
		if err != nil {
			return err
		}
		h.watcher.woken.Lock()
		err = poll()
		h.watcher.woken.Unlock()
		if !errors.Is(err, ErrTimedOut) {
			return err
		}
		select {
		case <-news:
		case <-ctx.Done():
			return interrupted(ctx, err)
		case <-turn.ends():
			if turn.isWanted() {
				return errTurnEnded
			}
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
// one. After the deadline of ctx, the error names a host that has not confirmed. It is both
// [ErrTimedOut] and [context.DeadlineExceeded].
func (h *Host) WaitSeen(ctx context.Context, version uint64, peers int) error {
	if peers < 0 {
		return invalid("the number of peers is negative: %d", peers)
	}
	for length := firstTurn; ; length *= 2 {
		turn, err := h.receipts.take(ctx, length)
		if err != nil {
			return err
		}
		err = h.waitWithReceipt(ctx, turn, version, peers)
		turn.release()
		if err != errTurnEnded {
			return err
		}
	}
}

func (h *Host) waitWithReceipt(ctx context.Context, turn *turn, version uint64, peers int) error {
	var receipt *C.plasmid_receipt
	err := h.call(func(host *C.plasmid_host) status {
		return C.plasmid_receipt_new(host, C.uint64_t(version), C.uint64_t(peers), &receipt)
	})
	defer C.plasmid_receipt_free(receipt)
	if err != nil {
		return err
	}
	return h.waitFor(ctx, turn, func() error {
		return check(&receipt, C.plasmid_receipt_wait(receipt, 0))
	})
}

// Each receipt of the library costs two descriptors. So a host has at most maxReceipts, and further
// calls of WaitSeen queue for them. A call gives up its receipt after its turn, or calls that never
// succeed would block all others. Its next turn is twice as long, so a slow peer can still confirm.
const (
	maxReceipts = 32
	firstTurn   = 500 * time.Millisecond
)

var errTurnEnded = errors.New("another call needs the receipt")

type receipts struct {
	taken  chan struct{}
	queued atomic.Int64
}

// A turn is the right to have a receipt.
type turn struct {
	of     *receipts
	ticker *time.Ticker
}

func (r *receipts) take(ctx context.Context, length time.Duration) (*turn, error) {
	select {
	case r.taken <- struct{}{}:
	default:
		r.queued.Add(1)
		defer r.queued.Add(-1)
		select {
		case r.taken <- struct{}{}:
		case <-ctx.Done():
			return nil, interrupted(ctx, &Error{Text: "many other calls of WaitSeen wait too"})
		}
	}
	return &turn{r, time.NewTicker(length)}, nil
}

// ends returns nil for a wait that needs no turn.
func (t *turn) ends() <-chan time.Time {
	if t == nil {
		return nil
	}
	return t.ticker.C
}

func (t *turn) isWanted() bool { return t.of.queued.Load() > 0 }

func (t *turn) release() {
	t.ticker.Stop()
	<-t.of.taken
}
