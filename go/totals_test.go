package plasmid_test

import (
	"testing"

	"plasmid"
)

func TestATotalNeedsAPositiveTTL(t *testing.T) {
	host := must(plasmid.NewHost(plasmid.Options{ID: "one"}))
	defer host.Close()
	_, err := host.Totals("hits/").Add("alice", 1, 0)
	fails(t, err, plasmid.ErrInvalid, "must be positive")
}
