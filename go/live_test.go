package plasmid_test

import (
	"context"
	"testing"

	"plasmid"
)

func TestAViewFollowsAMemberUntilItLeaves(t *testing.T) {
	cluster := newCluster()
	one := newNode(t, plasmid.Options{Cluster: cluster, ID: "one"})
	other := newNode(t, plasmid.Options{Cluster: cluster, ID: "other"})
	workers := one.Live("worker")
	equal(t, second(workers.Owner("job")), false)
	must(other.Set("worker", nil))

	items := func(value, old []byte) []plasmid.Item {
		return []plasmid.Item{{Member: "other", Key: "worker", Value: value, OldValue: old}}
	}
	var got []plasmid.Diff
	for diff, err := range workers.Diffs(patient(t)) {
		succeeds(t, err)
		switch got = append(got, diff); len(got) {
		case 1:
			equal(t, workers.Owners("job", 3), []string{"other"})
			must(other.Set("worker", []byte("busy")))
		case 2:
			succeeds(t, other.Close())
		default:
			succeeds(t, one.Close())
		}
	}
	equal(t, got, []plasmid.Diff{
		{Added: items([]byte{}, nil)},
		{Changed: items([]byte("busy"), []byte{})},
		{Removed: items(nil, []byte("busy"))},
	})
}

func TestAViewOfSharedKeysListsThemAndEndsWithItsContext(t *testing.T) {
	host := newHost(t, "a")
	flags := host.Shared().Live("flags/")
	var last error
	for _, last = range flags.Diffs(soon(t)) {
	}
	equal(t, last, context.DeadlineExceeded)
	must(host.Shared().Set("flags/sale", []byte("on")))
	equal(t, string(flags.Entries()[0].Value), "on")
}
