package plasmid_test

import (
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"plasmid"
)

// With a random seed, a host has no time until its first tick.
var untimed = map[string]string{"seed": "1"}

func TestAHostLogsItsWarnings(t *testing.T) {
	peer := newHost(t, "peer")
	buffer := make([]byte, plasmid.DatagramBytes)
	calls := map[string]func(*plasmid.Host) error{
		"tick":  func(host *plasmid.Host) error { return host.Tick(time.Now()) },
		"close": (*plasmid.Host).Close,
		"datagram": func(host *plasmid.Host) error {
			_, _, err := host.Receive(must(peer.Initiate(buffer)), buffer)
			return err
		},
		"stream": func(host *plasmid.Host) error {
			length := must(must(peer.NewStream(plasmid.SyncOptions{})).Transmit(buffer))
			return must(host.NewExchange(plasmid.ServeOptions{})).Receive(buffer[:length])
		},
		"gossiper": func(host *plasmid.Host) error {
			gossiper := must(host.NewGossiper(plasmid.GossiperOptions{Address: "here"}))
			// The junk causes a second warning, which must not hide the first.
			return gossiper.Receive([]byte("junk"), "there", time.Now())
		},
	}
	for name, call := range calls {
		t.Run(name, func(t *testing.T) {
			var log journal
			host := hostWith(t, plasmid.Options{ID: "a", Logger: log.logger(), More: untimed})
			must(host.Shared().SetTTL("sale", []byte("on"), time.Minute))
			succeeds(t, call(host))
			equal(t, log.count("before its first tick"), 1)
			equal(t, log.count("dropped a datagram") == 1, name == "gossiper")
		})
	}
}

func TestAHostWarnsOfADuplicateID(t *testing.T) {
	var log journal
	host := hostWith(t, plasmid.Options{ID: "twin", Logger: log.logger()})
	time.Sleep(5 * time.Millisecond) // Only a twin that has started later is a conflict.
	buffer := make([]byte, plasmid.DatagramBytes)
	_, _, err := host.Receive(must(newHost(t, "twin").Initiate(buffer)), buffer)
	succeeds(t, err)
	equal(t, log.count("another process uses the id of this host"), 1)
}

func TestAHostWithoutALoggerPrintsItsWarnings(t *testing.T) {
	if os.Getenv("IS_CHILD") != "" {
		slog.SetDefault(slog.New(slog.DiscardHandler))
		host := must(plasmid.NewHost(plasmid.Options{ID: "a", More: untimed}))
		must(host.Shared().SetTTL("sale", []byte("on"), time.Minute))
		succeeds(t, host.Close())
		return
	}
	child := exec.Command(os.Args[0], "-test.run="+t.Name())
	child.Env = append(os.Environ(), "IS_CHILD=1")
	equal(t, strings.Count(string(must(child.CombinedOutput())), "before its first tick"), 1)
}

// A closer is a log that closes its host at the first line.
type closer struct {
	host chan *plasmid.Host
	done chan error
}

func (c closer) Write(line []byte) (int, error) {
	select {
	case host := <-c.host:
		c.done <- host.Close()
	default:
	}
	return len(line), nil
}

func TestALoggerCanCloseItsHost(t *testing.T) {
	log := closer{make(chan *plasmid.Host, 1), make(chan error, 1)}
	options := plasmid.Options{ID: "a", Cluster: newCluster()}
	options.Logger = slog.New(slog.NewTextHandler(log, nil))

	// Both of these warn while they close.
	plain := must(plasmid.NewHost(plasmid.Options{ID: "a", Logger: options.Logger, More: untimed}))
	for _, host := range []*plasmid.Host{plain, newNode(t, options).Host} {
		must(host.Shared().SetTTL("sale", nil, time.Hour))
		log.host <- host
		succeeds(t, host.Close())
		succeeds(t, <-log.done)
	}

	// The close warns while the handler still holds its lock.
	running := newNode(t, options)
	must(running.WaitReady(patient(t)))
	must(running.Shared().SetTTL("sale", nil, time.Hour))
	log.host <- running.Host
	succeeds(t, running.Join("file:/dev/null/missing"))
	succeeds(t, <-log.done)
}

func TestAPrefixInPlaceOfACursorGetsAWarning(t *testing.T) {
	var log journal
	host := must(plasmid.NewHost(plasmid.Options{ID: "a", Logger: log.logger()}))
	_, _, err := host.ReadChanges("flags/", 0, plasmid.Filter{})
	succeeds(t, err)
	equal(t, log.count("Filter.Prefix"), 1)
}
