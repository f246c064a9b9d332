//go:build cgo

package plasmid

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

// chunkBytes is the size of one read or write.
const chunkBytes = 64 << 10

// Sync gossips with a peer that runs [Host.Serve] at the other end of conn. It returns nil after
// one round, which transfers all missing updates. With [SyncOptions.KeepOpen], it continues until
// ctx ends, the host is closed or the connection ends, and returns that as its error.
//
// Sync calls Read and Write at the same time. It closes conn when it returns, if that is an
// [io.Closer]. Otherwise one Read and one Write may still be running.
func (h *Host) Sync(ctx context.Context, conn io.ReadWriter, options SyncOptions) error {
	defer closeIfCloser(conn)
	interval := cmp.Or(options.Interval, time.Second)
	if interval < 0 || options.Interval != 0 && !options.KeepOpen {
		return invalid("Interval needs KeepOpen, and must not be negative")
	}
	options.Interval = 0
	stream, err := h.NewStream(options)
	if err != nil {
		return err
	}
	defer stream.Close()
	var rounds <-chan time.Time
	if options.KeepOpen {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		rounds = ticker.C
		if err := stream.Gossip(); err != nil {
			return err
		}
	}
	return blame(ctx, stream.run(ctx, conn, rounds, options.Push))
}

// Serve answers a peer that runs [Host.Sync] at the other end of conn. It returns nil after one
// round or, with [ServeOptions.KeepOpen], when the peer closes the connection. It uses and closes
// conn as [Host.Sync] does.
func (h *Host) Serve(ctx context.Context, conn io.ReadWriter, options ServeOptions) error {
	defer closeIfCloser(conn)
	stream, err := h.NewExchange(options)
	if err != nil {
		return err
	}
	defer stream.Close()
	err = blame(ctx, stream.run(ctx, conn, nil, options.Push))
	if options.KeepOpen && err == errHungUp {
		return nil
	}
	return err
}

var errHungUp = fmt.Errorf("plasmid: the peer has closed the connection: %w", io.ErrUnexpectedEOF)

// blame prefers the error of ctx, because the end of a context often breaks the connection too.
func blame(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

func closeIfCloser(conn io.ReadWriter) {
	if closer, ok := conn.(io.Closer); ok {
		closer.Close()
	}
}

// A transfer is one direction of a connection. It runs one Read or Write at a time, in a goroutine.
type transfer struct {
	buffer []byte
	isBusy bool
	done   chan transferred
}

type transferred struct {
	length int
	err    error
}

func newTransfer() *transfer {
	return &transfer{buffer: make([]byte, chunkBytes), done: make(chan transferred, 1)}
}

func (t *transfer) start(move func([]byte) (int, error), length int) {
	t.isBusy = true
	go func() {
		length, err := move(t.buffer[:length])
		t.done <- transferred{length, err}
	}()
}

// run moves bytes between the stream and conn. It keeps reading while a write blocks, or both ends
// could wait for each other. Meanwhile, new writes of the host wait in its state, not in a queue.
func (s *Stream) run(
	ctx context.Context, conn io.ReadWriter, rounds <-chan time.Time, pushes bool,
) error {
	var feed *feed
	if pushes {
		// No participant has this id, so the feed copies nothing.
		var err error
		if feed, err = s.host.openFeed(Filter{Participant: noParticipant}, "", 0); err != nil {
			return err
		}
		defer feed.free()
	}
	in, out := newTransfer(), newTransfer()
	var readErr error
	for ctx.Err() == nil {
		var news <-chan struct{}
		if !out.isBusy {
			var err error
			if news, err = s.send(conn, out, feed); err != nil {
				return err
			}
		}
		isFinished, err := s.Finished()
		switch {
		case err != nil:
			return err
		case isFinished && !out.isBusy:
			return nil
		case !isFinished && errors.Is(readErr, io.EOF):
			return errHungUp
		case !isFinished && readErr != nil:
			return fmt.Errorf("plasmid: cannot read from the connection: %w", readErr)
		case !isFinished && !in.isBusy:
			in.start(conn.Read, chunkBytes)
		}

		select {
		case read := <-in.done:
			in.isBusy, readErr = false, read.err
			if read.length > 0 {
				err = s.Receive(in.buffer[:read.length])
			}
		case written := <-out.done:
			if out.isBusy = false; written.err != nil {
				err = fmt.Errorf("plasmid: cannot write to the connection: %w", written.err)
			}
		case <-rounds:
			err = s.Gossip()
		case <-s.host.watcher.stopped:
			err = closed("host")
		case <-news:
		case <-ctx.Done():
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

var noParticipant = string(make([]byte, MaxIDBytes+1))

// send starts to write the stream's next bytes, if it has any. With a feed, it returns a channel
// that is closed when there may be something to push.
func (s *Stream) send(conn io.Writer, out *transfer, feed *feed) (news <-chan struct{}, err error) {
	if feed != nil {
		if news, err = s.host.watcher.next(); err != nil {
			return nil, err
		}
		if err := feed.skip(); err != nil {
			return nil, err
		}
	}
	length, err := s.Transmit(out.buffer)
	if length > 0 {
		out.start(conn.Write, length)
	}
	return news, err
}
