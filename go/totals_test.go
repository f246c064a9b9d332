package plasmid_test

import (
	"math"
	"testing"
	"time"

	"plasmid"
)

func TestATotalOutlivesItsWriter(t *testing.T) {
	cluster := newCluster()
	one := newNode(t, plasmid.Options{Cluster: cluster, ID: "one"})
	hits := newNode(t, plasmid.Options{Cluster: cluster, ID: "other"}).Totals("hits/")
	_, err := one.Totals("hits/").Add("alice", 5, time.Hour)
	succeeds(t, err)
	eventually(t, "the add arrives", func() bool {
		total, _ := hits.Get("alice")
		return total == 5
	})
	succeeds(t, one.Close())

	_, err = hits.Add("alice", math.MaxInt64, time.Second)
	fails(t, err, plasmid.ErrLimit, "64-bit")
	_, err = hits.Add("alice", 1, 0)
	fails(t, err, plasmid.ErrInvalid, "must be positive")
	if total, err := hits.Add("alice", -7, time.Second); total != -2 || err != nil {
		t.Fatal(total, err)
	}
	if ttl, err := hits.TTL("alice"); ttl <= time.Second || ttl > time.Hour || err != nil {
		t.Fatal(ttl, err)
	}
	succeeds(t, hits.Clear("alice"))
	if total, err := hits.Get("alice"); total != 0 || err != nil {
		t.Fatal(total, err)
	}
}
