package plasmid_test

// A UDPGossiper carries a gossiper's datagrams. The tests in Rust have its rules.

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"plasmid"
)

// bound returns a socket, and a seed that leads to it.
func bound(t *testing.T) (*net.UDPConn, string) {
	conn := must(net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	t.Cleanup(func() { conn.Close() })
	return conn, fmt.Sprintf("localhost:%d", conn.LocalAddr().(*net.UDPAddr).Port)
}

func TestMembersOnUDPShareWritesAndLeave(t *testing.T) {
	conn, seed := bound(t)
	secrets := filepath.Join(t.TempDir(), "secrets")
	succeeds(t, os.WriteFile(secrets, []byte(must(plasmid.NewSecret())), 0o600))
	succeeds(t, conn.SetDeadline(time.Now()))
	a := must(plasmid.NewUDPGossiper(conn, plasmid.Options{ID: "a", Interval: 50 * time.Millisecond}))
	succeeds(t, a.Host().SetSecretsFile(secrets))
	succeeds(t, a.WaitReady(patient(t)))
	t.Setenv("PLASMID_SEEDS", seed)
	b := must(plasmid.UDPGossiperFromEnv(first(bound(t)), plasmid.Options{SecretsFile: secrets}))
	succeeds(t, b.WaitReady(patient(t)))
	must(b.Host().Shared().Set("sale", []byte("on")))
	succeeds(t, b.Host().WaitSeenBy(patient(t), 0, plasmid.Quorum{All: true}))
	equal(t, strings.Contains(must(b.Metrics()), `plasmid_members{state="alive"} 2`), true)
	equal(t, strings.Contains(must(b.Report()), `"last_answer_ms"`), true)
	equal(t, len(b.Problems()), 0)

	must(b.Host().Shared().Set("last", []byte("1")))
	succeeds(t, b.Close())
	equal(t, len(a.Members()), 1)
	equal(t, a.Counters()["shared_keys"], 2)
	fails(t, second(b.Host().Set("load", nil)), plasmid.ErrClosed, "closed")
	succeeds(t, a.Close())
	succeeds(t, a.Close())
	fails(t, conn.Close(), net.ErrClosed, "closed")
}

func TestAWaitOnUDPNamesTheSilentSeedAndEndsWithTheGossiper(t *testing.T) {
	var log journal
	gossiper := must(plasmid.NewUDPGossiper(first(bound(t)), plasmid.Options{
		Seeds:          []string{second(bound(t))},
		FailureTimeout: 200 * time.Millisecond,
		Logger:         log.logger(),
	}))
	eventually(t, "a warning", func() bool { return log.count("does not answer") == 1 })
	fails(t, gossiper.WaitReady(soon(t)), plasmid.ErrTimedOut, "not ready; the seed '127.0.0.1:")
	waiting := start(func() error { return gossiper.WaitReady(patient(t)) })
	succeeds(t, gossiper.Host().Close())
	fails(t, waiting(), plasmid.ErrClosed, "closed")
	succeeds(t, gossiper.Close())
}

func TestWrongOptionsOfAGossiperAreRefused(t *testing.T) {
	_, err := plasmid.NewUDPGossiper(first(bound(t)), plasmid.Options{Listen: ":80"})
	fails(t, err, plasmid.ErrInvalid, "only a node has the option listen")
	t.Setenv("PLASMID_BUDGET", "511")
	_, err = plasmid.GossiperFromEnv(plasmid.Options{Advertise: "here"})
	fails(t, err, plasmid.ErrBudget, "512")
}
