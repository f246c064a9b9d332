package plasmid_test

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"plasmid"
)

func TestSetAndAppendGetAllocateNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: a forced collection allocates")
	}
	host := newHost(t, "a")
	equal(t, testing.AllocsPerRun(100, func() {
		// These stay on the stack only if no call lets them escape.
		key, value, buffer := [3]byte{'k', 'e', 'y'}, [64]byte{1}, [64]byte{}
		must(host.Set(string(key[:]), value[:]))
		must(host.Shared().Set(string(key[:]), value[:]))
		if got, _ := host.AppendGet(buffer[:0], "key"); !bytes.Equal(got, value[:]) {
			t.Fatal("the value differs")
		}
	}), 0)
}

func TestTheCallerOwnsValuesOfEverySize(t *testing.T) {
	host := newHost(t, "a")
	var want, got [][]byte
	for at, size := range []int{0, 1, 300, 2, 64 << 10, 1 << 20, 5, 0} {
		value := bytes.Repeat([]byte{byte(at)}, size)
		must(host.Set("key", value))
		want, got = append(want, value), append(got, first(host.Get("key")))
		equal(t, string(first(host.AppendGetFrom([]byte("> "), "a", "key"))), "> "+string(value))
	}
	equal(t, got, want)
	equal(t, first(host.Get("missing")), nil)
	equal(t, second(host.Get("")), false)
	equal(t, string(first(host.Shared().AppendGet([]byte("kept"), "key"))), "kept")
	equal(t, host.GetFromAll("key"), map[string][]byte{"a": {}})
}

func TestABatchCopiesItsValues(t *testing.T) {
	host, value := newHost(t, "a"), []byte("old")
	var batch plasmid.Batch
	batch.Set("key", value)
	copy(value, "new")
	must(host.Commit(batch))
	batch.Set("", nil)
	fails(t, second(host.Commit(batch)), plasmid.ErrLimit, "key_bytes")
	equal(t, host.Entries("a"), []plasmid.Entry{{Key: "key", Value: []byte("old"), Version: 1}})
}

func TestBadArgumentsAreNamed(t *testing.T) {
	host, ctx := newHost(t, "a"), patient(t)
	create := func(options plasmid.Options) error {
		options.ID = "a"
		return second(plasmid.NewHost(options))
	}
	more := func(name, text string) error {
		return create(plasmid.Options{More: map[string]string{name: text}})
	}
	for text, err := range map[string]error{
		"colour":           more("colour", "red"),
		"value_bytes":      more("value_bytes", "much"),
		"seeds":            create(plasmid.Options{Seeds: []string{"127.0.0.1"}}),
		"listen":           create(plasmid.Options{Listen: "none"}),
		"advertise":        more("advertise", "127.0.0.1:1"),
		"data_dir":         create(plasmid.Options{DataDir: t.TempDir()}),
		"secret":           create(plasmid.Options{Secrets: []string{"short"}}),
		"absent":           create(plasmid.Options{SecretsFile: "absent"}),
		"Options.Cluster":  second(plasmid.NewNode(plasmid.Options{})),
		"snapshot":         second(plasmid.Restore(must(host.Snapshot()), plasmid.Options{ID: "b"})),
		"-1s":              second(host.SetTTL("key", nil, -time.Second)),
		"-2s":              second(host.Shared().SetTTL("key", nil, -2*time.Second)),
		"must be positive": second(host.Totals("hits/").Add("alice", 1, 0)),
		"1970":             host.Tick(time.Time{}),
		"peers":            host.WaitSeen(ctx, 0, -1),
		"Push needs":       second(host.NewStream(plasmid.SyncOptions{Push: true})),
		"needs KeepOpen":   second(host.NewExchange(plasmid.ServeOptions{Push: true})),
		"Interval":         host.Sync(ctx, nil, plasmid.SyncOptions{Interval: time.Second}),
		"initiator":        must(host.NewExchange(plasmid.ServeOptions{})).Gossip(),
		"":                 host.SetSecrets(""),
	} {
		fails(t, err, plasmid.ErrInvalid, text)
		equal(t, errors.Is(err, plasmid.ErrClosed), false)
	}
	fails(t, second(host.Evict("b")), plasmid.ErrNotFound, `"b"`)
}

func TestTypedOptionsReachTheLibrary(t *testing.T) {
	secret, directory := must(plasmid.NewSecret()), t.TempDir()
	file := filepath.Join(directory, "secrets")
	succeeds(t, os.WriteFile(file, []byte(secret+"\n"), 0o600))
	a := hostWith(t, plasmid.Options{
		ID: "a", SecretsFile: file, Compression: true, EvictAfter: time.Minute,
	})
	b := hostWith(t, plasmid.Options{ID: "b", Secrets: []string{secret}, Compression: true})
	must(b.Set("key", make([]byte, 1<<19)))
	now := time.Now()
	succeeds(t, a.Tick(now))
	equal(t, must(pull(patient(t), a, b)) < 1<<15, true)
	equal(t, a.Participants(plasmid.Present), []string{"a", "b"})
	for step := range 30 {
		succeeds(t, a.Tick(now.Add(time.Duration(step)*10*time.Second)))
	}
	equal(t, a.Participants(plasmid.Evicted), []string{"b"})

	path := filepath.Join(directory, "state")
	relaxed := hostWith(t, plasmid.Options{ID: "c", Path: path, Relaxed: true})
	must(relaxed.Set("key", []byte("not saved yet")))
	equal(t, bytes.Contains(must(os.ReadFile(path)), []byte("not saved yet")), false)
}

func TestSecretsRotate(t *testing.T) {
	a, b, ctx := newHost(t, "a"), newHost(t, "b"), patient(t)
	old, next := must(plasmid.NewSecret()), must(plasmid.NewSecret())
	succeeds(t, b.SetSecrets(old))
	fails(t, second(pull(ctx, a, b)), plasmid.ErrUnsealed, "")
	succeeds(t, a.SetSecrets(next, old))
	fails(t, second(pull(ctx, a, b)), plasmid.ErrUnknownSecret, "")
	succeeds(t, b.SetSecrets(old, next))
	succeeds(t, second(pull(ctx, a, b)))
	equal(t, b.HostStats().Refused[plasmid.ErrUnsealed], 1)
}

func TestCloseReleasesTheFileAndKeepsReads(t *testing.T) {
	options := plasmid.Options{ID: "a", Path: filepath.Join(t.TempDir(), "state")}
	host := must(plasmid.NewHost(options))
	must(host.Set("key", []byte("value")))
	fails(t, second(plasmid.NewHost(options)), plasmid.ErrInUse, "state")
	succeeds(t, host.Close())
	succeeds(t, host.Close())
	fails(t, second(host.Set("key", nil)), plasmid.ErrClosed, "closed")
	again := hostWith(t, options)
	equal(t, string(first(host.Get("key"))), "value")
	equal(t, string(first(again.Get("key"))), "value")
}

func TestChangesEndAfterTheLastChange(t *testing.T) {
	host := newHost(t, "a")
	must(host.Set("wanted/1", nil))
	must(host.Set("other", nil))
	var seen []string
	// The prefix is on the heap, where cgo checks it.
	filter := plasmid.Filter{Prefix: strings.Clone("wanted/")}
	for change, err := range host.Changes(patient(t), filter) {
		succeeds(t, err)
		if change.Key != "" {
			seen = append(seen, change.Kind.String()+" "+change.Key)
		}
		if change.Kind == plasmid.Set && change.Key == "wanted/1" {
			must(host.Delete("wanted/1"))
		} else if change.Kind == plasmid.Delete {
			must(host.Shared().Set("wanted/2", nil))
			succeeds(t, host.Close())
		}
	}
	equal(t, seen, []string{"set wanted/1", "delete wanted/1", "set wanted/2"})
}

func TestAContextEndsEveryWait(t *testing.T) {
	host := newHost(t, "a")
	fails(t, awaitValue(soon(t), host, "key", "never"), context.DeadlineExceeded, "")
	err := host.WaitSeen(soon(t), 0, 0)
	fails(t, err, context.DeadlineExceeded, "knows 0 other hosts")
	fails(t, err, plasmid.ErrTimedOut, "")
	ctx, cancel := context.WithCancel(t.Context())
	waiting := start(func() error { return host.WaitSeen(ctx, 0, 0) })
	cancel()
	equal(t, waiting(), context.Canceled)
}

func TestASharedKeyTellsItsRemainingTTL(t *testing.T) {
	host, now := newHost(t, "a"), time.Unix(1_700_000_000, 0)
	shared := host.Shared()
	succeeds(t, host.Tick(now))
	must(shared.SetTTL("sale", []byte("on"), time.Minute))
	succeeds(t, host.Tick(now.Add(time.Second)))
	equal(t, first(shared.TTL("sale")), 59*time.Second)
	equal(t, second(shared.TTL("sale")), true)
	// A short TTL does not become zero.
	must(shared.SetTTL("sale", []byte("on"), time.Microsecond))
	equal(t, first(shared.TTL("sale")), time.Millisecond)
	must(shared.Set("sale", []byte("on")))
	equal(t, second(shared.TTL("sale")), false)
	equal(t, second(shared.TTL("unknown")), false)
}

func TestTotalsAreListedByName(t *testing.T) {
	host := newHost(t, "a")
	must(host.Totals("hits/").Add("bob", 1, time.Minute))
	must(host.Totals("hits/").Add("alice", 1, time.Minute))
	equal(t, host.Totals("hits/").Names(), []string{"alice", "bob"})
	equal(t, host.Totals("misses/").Names(), nil)
}
