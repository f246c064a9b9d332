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
	fails(t, host.Mark("b", 0), plasmid.ErrInvalid, "state is 0")

	gossiper := must(host.NewGossiper(plasmid.GossiperOptions{Address: "here"}))
	fails(t, second(gossiper.Transmit(time.Time{})), plasmid.ErrInvalid, "1970")
	succeeds(t, host.Close())
	fails(t, second(gossiper.Transmit(time.Now())), plasmid.ErrClosed, "host")
	succeeds(t, gossiper.Close())
	succeeds(t, gossiper.Close())
	fails(t, gossiper.AddSeed("there"), plasmid.ErrClosed, "gossiper")
	equal(t, gossiper.Timeout(), 0)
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
