package plasmid_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"strings"
	"testing"
	"time"

	"plasmid"
)

// descriptors returns the number of open descriptors. Windows has no such list.
func descriptors() int {
	if runtime.GOOS == "windows" {
		return 0
	}
	directory := must(os.Open("/dev/fd"))
	defer directory.Close()
	return len(must(directory.Readdirnames(0)))
}

// awaitParked returns when this number of goroutines wait inside the package.
func awaitParked(t *testing.T, count int) {
	eventually(t, "all wait", func() bool {
		// Listing the goroutines stops all of them.
		time.Sleep(100 * time.Millisecond)
		stacks, parked := make([]byte, 16<<20), 0
		for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
			if strings.Contains(stack, " [select") && strings.Contains(stack, "\nplasmid.") {
				parked++
			}
		}
		return parked >= count
	})
}

func TestWaitingCostsNoThreadsAndFewDescriptors(t *testing.T) {
	cluster, ctx, count := newCluster(), patient(t), many(1000)
	node := newNode(t, plasmid.Options{Cluster: cluster})
	must(node.WaitReady(ctx))
	version := must(node.Set("own", nil))
	threads := pprof.Lookup("threadcreate")
	threadsBefore, descriptorsBefore := threads.Count(), descriptors()

	var results []func() error
	for range count {
		results = append(results,
			start(func() error { return awaitValue(ctx, node.Host, "key", "value") }),
			start(func() error { return node.WaitJoined(ctx) }),
			start(func() error { return node.WaitSeen(ctx, version, 1) }))
	}
	awaitParked(t, 3*count)
	if added := descriptors() - descriptorsBefore; added > 8 {
		t.Errorf("%d more descriptors", added)
	}

	must(newNode(t, plasmid.Options{Cluster: cluster}).Set("key", []byte("value")))
	for _, result := range results {
		succeeds(t, result())
	}
	// Go starts a thread whenever a call of the library is slow, and keeps it.
	added := threads.Count() - threadsBefore
	if t.Logf("%d more threads", added); added > 50+2*runtime.GOMAXPROCS(0) {
		t.Fail()
	}
}

func TestHopelessCallsOfWaitSeenDoNotBlockOthers(t *testing.T) {
	a, b, ctx := newHost(t, "a"), newHost(t, "b"), patient(t)
	version := must(a.Set("key", nil))
	var hopeless []func() error
	for range many(1000) {
		hopeless = append(hopeless, start(func() error { return a.WaitSeen(ctx, version, 9) }))
	}
	awaitParked(t, len(hopeless))
	seen := start(func() error { return a.WaitSeen(ctx, version, 1) })
	// Datagrams confirm a version too.
	for range 2 {
		gossip(b, a, make([]byte, plasmid.DatagramBytes))
	}
	succeeds(t, seen())
	succeeds(t, a.Close())
	for _, result := range hopeless {
		fails(t, result(), plasmid.ErrClosed, "")
	}
}

func TestEachGoroutineGetsTheTextOfItsOwnError(t *testing.T) {
	host := must(plasmid.NewHost(plasmid.Options{ID: "a", More: map[string]string{
		"key_bytes": "8", "value_bytes": "8", "message_bytes": "512",
	}}))
	long := make([]byte, 600)
	var results []func() error
	for limit, exceed := range map[string]func() error{
		"key_bytes":     func() error { return second(host.Set(string(long), nil)) },
		"value_bytes":   func() error { return second(host.SetTTL("key", long, time.Hour)) },
		"message_bytes": func() error { _, _, err := host.Receive(long, nil); return err },
	} {
		for range 3 {
			results = append(results, start(func() error {
				for range many(2000) {
					var failure *plasmid.Error
					if err := exceed(); !errors.As(err, &failure) || failure.Limit != limit {
						return fmt.Errorf("got %v for %s", err, limit)
					}
				}
				return nil
			}))
		}
	}
	for _, result := range results {
		succeeds(t, result())
	}
}

func TestCloseRacesWithEveryCall(t *testing.T) {
	ctx := patient(t)
	for range 3 {
		cluster := newCluster()
		node := newNode(t, plasmid.Options{Cluster: cluster})
		peer := must(plasmid.NewHost(plasmid.Options{Cluster: cluster, ID: "peer"}))
		stream := must(node.NewStream(plasmid.SyncOptions{KeepOpen: true}))
		address := node.Address()
		calls := []func() error{
			func() error { node.Get("key"); return second(node.Set("key", nil)) },
			func() error { node.Entries(node.ID()); return second(node.Commit(plasmid.Batch{})) },
			func() error { node.Members(); node.Stats(); return second(node.Report()) },
			func() error { node.Address(); node.Problems(); return node.Join(address) },
			func() error { return second(node.WaitReady(ctx)) },
			func() error { return node.WaitSeen(ctx, 0, 9) },
			func() error { return awaitValue(ctx, node.Host, "key", "never") },
			func() error { return second(pull(ctx, peer, node.Host)) },
			func() error { stream.Gossip(); return second(stream.Transmit(make([]byte, 9))) },
		}
		var results []func() error
		for _, call := range calls {
			results = append(results, start(func() (err error) {
				for err == nil {
					err = call()
					time.Sleep(100 * time.Microsecond)
				}
				return err
			}))
		}
		must(node.WaitReady(ctx))
		closing := []func() error{start(node.Close), start(node.Host.Close), start(stream.Close)}
		for _, result := range closing {
			succeeds(t, result())
		}
		for _, result := range results {
			// A node leaves before it closes.
			if err := result(); !errors.Is(err, plasmid.ErrLeft) {
				fails(t, err, plasmid.ErrClosed, "")
			}
		}
	}
}

// With the tag plasmid_collect, this crashes or fails if a call lets go of its handle too early.
func TestTheLastCallKeepsItsHandle(t *testing.T) {
	dropped := func() *plasmid.Host {
		host := must(plasmid.NewHost(plasmid.Options{ID: "a"}))
		must(host.Set("key", []byte("value")))
		return host
	}
	for range 10 {
		equal(t, must(dropped().Set("key", nil)), 2)
		equal(t, must(dropped().Delete("key")), 2)
		equal(t, must(dropped().Commit(plasmid.Batch{})), 1)
		equal(t, string(first(dropped().Get("key"))), "value")
		equal(t, len(dropped().Entries("a")), 1)
		equal(t, len(must(dropped().Snapshot())) > 0, true)
		stream := must(dropped().NewStream(plasmid.SyncOptions{}))
		equal(t, must(stream.Transmit(make([]byte, 9))), 9)
	}
}

func TestAHostKeepsItsNodeRunning(t *testing.T) {
	options := plasmid.Options{Cluster: newCluster(), Logger: slog.New(slog.DiscardHandler)}
	host := must(plasmid.NewNode(options)).Host
	defer host.Close()
	runtime.GC()
	runtime.GC()
	must(newNode(t, options).Set("key", []byte("value")))
	succeeds(t, awaitValue(patient(t), host, "key", "value"))
}

func TestCloseLeavesNothingBehind(t *testing.T) {
	options := plasmid.Options{Cluster: newCluster()}
	succeeds(t, newNode(t, options).Close())
	descriptorsBefore, goroutinesBefore := descriptors(), runtime.NumGoroutine()
	// The cleanups of the test keep these nodes from the collector.
	for range 3 {
		options.DataDir = t.TempDir()
		succeeds(t, newNode(t, options).Close())
	}
	eventually(t, "all is released", func() bool {
		return descriptors() <= descriptorsBefore && runtime.NumGoroutine() <= goroutinesBefore
	})
}

func TestTheCollectorClosesWhatWasForgotten(t *testing.T) {
	var log journal
	// The first wait makes Go open the descriptors of its poller.
	awaitValue(soon(t), newHost(t, "a"), "key", "never")
	descriptorsBefore, goroutinesBefore := descriptors(), runtime.NumGoroutine()
	path := filepath.Join(t.TempDir(), "state")
	func() {
		node := must(plasmid.NewNode(plasmid.Options{Cluster: newCluster(), Logger: log.logger()}))
		must(node.WaitReady(patient(t)))
		host := must(plasmid.NewHost(plasmid.Options{ID: "a", Path: path}))
		must(host.NewStream(plasmid.SyncOptions{}))
		fails(t, awaitValue(soon(t), host, "key", "never"), context.DeadlineExceeded, "")
	}()
	eventually(t, "all is released", func() bool {
		runtime.GC()
		return log.count("dropped a running node") == 1 &&
			descriptors() <= descriptorsBefore && runtime.NumGoroutine() <= goroutinesBefore
	})
	eventually(t, "the file is free", func() bool {
		runtime.GC()
		host, err := plasmid.NewHost(plasmid.Options{ID: "a", Path: path})
		return err == nil && host.Close() == nil
	})
}
