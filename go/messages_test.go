package plasmid_test

import (
	"testing"

	"plasmid"
)

func TestMessagesCountFromTheCallAndEndWithTheHost(t *testing.T) {
	cluster := newCluster()
	one := newNode(t, plasmid.Options{Cluster: cluster, ID: "one"})
	other := newNode(t, plasmid.Options{Cluster: cluster, ID: "other"})
	messages := one.Messages(patient(t), "chat/")
	succeeds(t, one.Broadcast("chat/1", nil))

	var got []plasmid.Message
	for message, err := range messages {
		succeeds(t, err)
		if got = append(got, message); len(got) == 1 {
			eventually(t, "one is known", func() bool {
				return other.Send("one", "chat/2", []byte("hello")) == nil
			})
		} else {
			succeeds(t, one.Close())
		}
	}
	equal(t, got, []plasmid.Message{
		{Sender: "one", Topic: "chat/1", Value: []byte{}},
		{Sender: "other", Topic: "chat/2", Value: []byte("hello")},
	})
	var last error
	for _, last = range messages {
	}
	fails(t, last, plasmid.ErrInvalid, "call Messages again")
}
