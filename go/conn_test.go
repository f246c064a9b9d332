package plasmid_test

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"testing/iotest"
	"time"

	"plasmid"
)

// counted counts the bytes that are written to a connection.
type counted struct {
	net.Conn
	written int
}

func (c *counted) Write(bytes []byte) (int, error) {
	c.written += len(bytes)
	return c.Conn.Write(bytes)
}

// pull runs one round, and returns the number of bytes that from has sent.
func pull(ctx context.Context, to, from *plasmid.Host) (int, error) {
	near, far := net.Pipe()
	conn := &counted{Conn: far}
	served := start(func() error { return from.Serve(ctx, conn, plasmid.ServeOptions{}) })
	err := errors.Join(to.Sync(ctx, near, plasmid.SyncOptions{}), served())
	if err != nil {
		return 0, err
	}
	return conn.written, nil
}

// connect joins two hosts with a pipe that has no buffer, and returns the results of both ends.
func connect(
	ctx context.Context, a, b *plasmid.Host, sync plasmid.SyncOptions, serve plasmid.ServeOptions,
) (synced, served func() error) {
	near, far := net.Pipe()
	return start(func() error { return a.Sync(ctx, near, sync) }),
		start(func() error { return b.Serve(ctx, far, serve) })
}

func TestOneRoundMovesEverything(t *testing.T) {
	for _, pushPull := range []bool{false, true} {
		a, b := newHost(t, "a"), newHost(t, "b")
		must(a.Set("key", make([]byte, 1<<20)))
		must(b.Set("key", make([]byte, 1<<20)))
		options := plasmid.SyncOptions{PushPull: pushPull}
		synced, served := connect(patient(t), a, b, options, plasmid.ServeOptions{})
		succeeds(t, errors.Join(synced(), served()))
		equal(t, len(first(a.GetFrom("b", "key"))), 1<<20)
		equal(t, second(b.GetFrom("a", "key")), pushPull)
	}
}

func TestAnyReaderAndWriterIsAConnection(t *testing.T) {
	a, b, ctx := newHost(t, "a"), newHost(t, "b"), patient(t)
	must(b.Set("key", []byte("value")))
	near, far := net.Pipe()
	defer near.Close()
	served := start(func() error { return b.Serve(ctx, far, plasmid.ServeOptions{}) })
	conn := struct {
		io.Reader
		io.Writer
	}{iotest.OneByteReader(near), near}
	succeeds(t, errors.Join(a.Sync(ctx, conn, plasmid.SyncOptions{}), served()))
	equal(t, string(first(a.GetFrom("b", "key"))), "value")
}

func TestPushesNeedNoRound(t *testing.T) {
	a, b := newHost(t, "a"), newHost(t, "b")
	ctx, cancel := context.WithCancel(patient(t))
	must(b.Set("first", []byte("round")))
	synced, served := connect(ctx, a, b,
		plasmid.SyncOptions{KeepOpen: true, Push: true, PushPull: true, Interval: time.Hour},
		plasmid.ServeOptions{KeepOpen: true, Push: true})
	succeeds(t, awaitValue(ctx, a, "first", "round"))
	// Both ends write at once, and more than one chunk.
	for at := range many(100) {
		value := string(make([]byte, 100_000+at))
		must(a.Set("a", []byte(value)))
		must(b.Set("b", []byte(value)))
		succeeds(t, errors.Join(awaitValue(ctx, b, "a", value), awaitValue(ctx, a, "b", value)))
	}
	cancel()
	equal(t, synced(), context.Canceled)
	equal(t, served(), context.Canceled)
}

func TestAHostWithoutReadersPushes(t *testing.T) {
	a, b, ctx := newHost(t, "a"), newHost(t, "b"), patient(t)
	synced, served := connect(ctx, a, b,
		plasmid.SyncOptions{KeepOpen: true, Push: true, Interval: time.Hour},
		plasmid.ServeOptions{KeepOpen: true, Push: true})
	for _, value := range []string{"1", "2", "3", "4"} {
		must(b.Set("key", []byte(value)))
		succeeds(t, awaitValue(ctx, a, "key", value))
	}
	succeeds(t, a.Close())
	fails(t, synced(), plasmid.ErrClosed, "")
	succeeds(t, served())
}

func TestRoundsRepeatAndConfirm(t *testing.T) {
	a, b, ctx := newHost(t, "a"), newHost(t, "b"), patient(t)
	synced, served := connect(ctx, a, b,
		plasmid.SyncOptions{KeepOpen: true, PushPull: true, Interval: 5 * time.Millisecond},
		plasmid.ServeOptions{KeepOpen: true})
	succeeds(t, a.WaitSeen(ctx, must(a.Set("own", nil)), 1))
	equal(t, second(b.GetFrom("a", "own")), true)
	succeeds(t, a.WaitSeen(ctx, must(a.Shared().Set("shared", nil)), 0))
	equal(t, second(b.Shared().Get("shared")), true)
	succeeds(t, b.Close())
	fails(t, served(), plasmid.ErrClosed, "")
	// The initiator notices this in a read or in a write.
	if err := synced(); !errors.Is(err, io.ErrClosedPipe) {
		fails(t, err, io.ErrUnexpectedEOF, "")
	}
}

func TestAReadOnlyExchangeIgnoresTheFollower(t *testing.T) {
	follower, host := newHost(t, "follower"), newHost(t, "host")
	must(follower.Shared().Set("sale", []byte("on")))
	must(host.Set("key", nil))
	synced, served := connect(patient(t), follower, host,
		plasmid.SyncOptions{PushPull: true}, plasmid.ServeOptions{ReadOnly: true})
	succeeds(t, errors.Join(synced(), served()))
	equal(t, second(follower.GetFrom("host", "key")), true)
	equal(t, host.Shared().Len(), 0)
}

func TestABrokenConnectionIsAnError(t *testing.T) {
	host, ctx := newHost(t, "a"), patient(t)
	near, far := net.Pipe()
	go far.Write([]byte("GET / HTTP/1.1\r\nHost: example\r\n\r\n"))
	fails(t, host.Serve(ctx, near, plasmid.ServeOptions{}), plasmid.ErrMalformed, "")

	near, far = net.Pipe()
	far.Close()
	fails(t, host.Serve(ctx, near, plasmid.ServeOptions{}), io.ErrUnexpectedEOF, "closed")

	near, far = net.Pipe()
	fails(t, host.Sync(soon(t), near, plasmid.SyncOptions{}), context.DeadlineExceeded, "")
	// Sync has closed its end.
	succeeds(t, second(io.ReadAll(far)))
}
