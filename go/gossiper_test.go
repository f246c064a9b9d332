package plasmid_test

import (
	"runtime"
	"strconv"
	"testing"
	"time"

	"plasmid"
)

func TestWrongCallsOfAGossiperFail(t *testing.T) {
	host := newHost(t, "a")
	create := func(options plasmid.GossiperOptions) error {
		options.Address = "here"
		return second(host.NewGossiper(options))
	}
	fails(t, create(plasmid.GossiperOptions{Interval: -1}), plasmid.ErrInvalid, "negative")
	fails(t, create(plasmid.GossiperOptions{Budget: 511}), plasmid.ErrBudget, "512")
	fails(t, create(plasmid.GossiperOptions{Seeds: []string{""}}), plasmid.ErrLimit, "address")
	var seeds []string
	for seed := range 1025 {
		seeds = append(seeds, strconv.Itoa(seed))
	}
	fails(t, create(plasmid.GossiperOptions{Seeds: seeds}), plasmid.ErrLimit, "seeds")
	fails(t, host.Mark("b", 0), plasmid.ErrInvalid, "state is 0")

	gossiper := must(host.NewGossiper(plasmid.GossiperOptions{Address: "here"}))
	fails(t, second(gossiper.Transmit(time.Time{})), plasmid.ErrInvalid, "1970")
	succeeds(t, host.Close())
	fails(t, second(gossiper.Transmit(time.Now())), plasmid.ErrClosed, "host")
	succeeds(t, gossiper.Close())
	succeeds(t, gossiper.Close())
	fails(t, gossiper.AddSeed("there"), plasmid.ErrClosed, "gossiper")
	equal(t, gossiper.Timeout(), 0)
	equal(t, gossiper.Members(), nil)
}

func TestGoroutinesShareAGossiperThatKeepsItsHost(t *testing.T) {
	options := plasmid.GossiperOptions{Address: "here"}
	gossiper := must(must(plasmid.NewHost(plasmid.Options{ID: "a"})).NewGossiper(options))
	runtime.GC()
	now, results := time.Now(), make(chan []plasmid.Datagram)
	for seed := range 4 {
		go func() {
			must(0, gossiper.AddSeed(strconv.Itoa(seed)))
			results <- must(gossiper.Transmit(now))
		}()
	}
	called := map[string]bool{}
	for range 4 {
		for _, datagram := range <-results {
			called[datagram.Address] = true
		}
	}
	equal(t, len(called), 4)
}

func TestAGossiperReportsUntilItsClosedHostHasStopped(t *testing.T) {
	var log journal
	options := plasmid.Options{ID: "a", Path: t.TempDir() + "/a", Logger: log.logger()}
	host, seeds := must(plasmid.NewHost(options)), []string{"B", "silent", "removed"}
	a := must(host.NewGossiper(plasmid.GossiperOptions{Address: "A", Seeds: seeds}))
	b := must(newHost(t, "b").NewGossiper(plasmid.GossiperOptions{Address: "B"}))
	gossipers, now := map[string]*plasmid.Gossiper{"A": a, "B": b}, time.Now()
	run := func(period time.Duration) {
		for end := now.Add(period); now.Before(end); now = now.Add(100 * time.Millisecond) {
			for _, sender := range []string{"A", "B"} {
				for _, datagram := range must(gossipers[sender].Transmit(now)) {
					if to := gossipers[datagram.Address]; to != nil {
						succeeds(t, to.Receive(datagram.Data, sender, now))
					}
				}
			}
		}
	}
	succeeds(t, a.RemoveSeed("removed"))
	run(20 * time.Second)
	equal(t, must(a.IsReady()), true)
	equal(t, a.Counters()["failing_seeds"], 1)
	equal(t, log.count("'silent'"), 1)
	succeeds(t, host.Close())
	run(time.Second)
	must(a.Transmit(now)) // A gossiper has not left while an answer waits.
	equal(t, must(a.HasLeft()), true)
	equal(t, b.Members()[0], plasmid.Member{ID: "a", State: plasmid.StateStopped, Address: "A"})
}
