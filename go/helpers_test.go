package plasmid_test

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"plasmid"
)

// patience only bounds a test that has failed.
const patience = 5 * time.Minute

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	return ctx
}

func soon(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}

func first[T, U any](result T, _ U) T { return result }

func second[T, U any](_ T, result U) U { return result }

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %#v, want %#v", got, want)
	}
}

func succeeds(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fails(t *testing.T, err, kind error, text string) {
	t.Helper()
	if !errors.Is(err, kind) || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want %v with %q", err, kind, text)
	}
}

func eventually(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	for start := time.Now(); !isTrue(); time.Sleep(2 * time.Millisecond) {
		if time.Since(start) > patience {
			t.Fatal("not true in time: " + what)
		}
	}
}

func newHost(t *testing.T, id string) *plasmid.Host { return hostWith(t, plasmid.Options{ID: id}) }

func hostWith(t *testing.T, options plasmid.Options) *plasmid.Host {
	host := must(plasmid.NewHost(options))
	t.Cleanup(func() { host.Close() })
	return host
}

func newCluster() string { return "go-" + rand.Text() }

func newNode(t *testing.T, options plasmid.Options) *plasmid.Node {
	if options.Logger == nil {
		options.Logger = slog.New(slog.DiscardHandler)
	}
	node := must(plasmid.NewNode(options))
	t.Cleanup(func() { node.Close() })
	return node
}

// gossip runs one round of datagrams, which all pass through buffer.
func gossip(from, to *plasmid.Host, buffer []byte) {
	for message := must(from.Initiate(buffer)); len(message) > 0; to, from = from, to {
		answer, _, err := to.Receive(message, buffer)
		message = must(answer, err)
	}
}

// awaitValue follows the changes of host until key has this value.
func awaitValue(ctx context.Context, host *plasmid.Host, key, value string) error {
	for change, err := range host.Changes(ctx, plasmid.Filter{Prefix: key}) {
		if err != nil || string(change.Value) == value {
			return err
		}
	}
	return plasmid.ErrClosed
}

// start runs work in a goroutine, and returns a function that waits for its error.
func start(work func() error) func() error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	return func() error { return <-done }
}

// A journal records what a logger writes.
type journal struct {
	mu   sync.Mutex
	text strings.Builder
}

func (j *journal) logger() *slog.Logger { return slog.New(slog.NewTextHandler(j, nil)) }

func (j *journal) Write(line []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.Write(line)
}

func (j *journal) count(text string) int {
	j.mu.Lock()
	defer j.mu.Unlock()
	return strings.Count(j.text.String(), text)
}

// many returns count, or a twentieth of it if the collector runs before every call.
func many(count int) int {
	if testing.Short() {
		return count / 20
	}
	return count
}
