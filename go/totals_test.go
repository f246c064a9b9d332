package plasmid_test

import (
	"testing"
	"time"

	"plasmid"
)

func TestATotalNeedsAPositiveTTL(t *testing.T) {
	host := must(plasmid.NewHost(plasmid.Options{ID: "one"}))
	defer host.Close()
	_, err := host.Totals("hits/").Add("alice", 1, 0)
	fails(t, err, plasmid.ErrInvalid, "must be positive")
}

func TestTotalsAreListedByName(t *testing.T) {
	host := newHost(t, "a")
	must(host.Totals("hits/").Add("bob", 1, time.Minute))
	must(host.Totals("hits/").Add("alice", 1, time.Minute))
	equal(t, host.Totals("hits/").Names(), []string{"alice", "bob"})
	equal(t, host.Totals("misses/").Names(), nil)
}
