package plasmid_test

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"plasmid"
)

var member = flag.String("member", "", "the program of examples/member.go")

func stateOf(node *plasmid.Node, id string) plasmid.State {
	for _, member := range node.Members() {
		if member.ID == id {
			return member.State
		}
	}
	return 0
}

func TestNodesFormACluster(t *testing.T) {
	cluster, secrets, ctx := newCluster(), []string{must(plasmid.NewSecret())}, patient(t)
	a := newNode(t, plasmid.Options{
		Cluster: cluster, ID: "a", Secrets: secrets, Listen: "127.0.0.1", Zone: "west",
	})
	equal(t, must(a.WaitReady(ctx)), false)
	must(a.Shared().Set("sale", []byte("on")))
	succeeds(t, a.WaitSeenBy(ctx, 0, plasmid.Quorum{All: true}))
	err := a.WaitSeenBy(soon(t), 0, plasmid.Quorum{All: true, Machines: 1})
	equal(t, err != nil && strings.Contains(err.Error(), "other machine"), true)
	b := newNode(t, plasmid.Options{
		Cluster: cluster, ID: "b", Secrets: secrets, Listen: "none", Seeds: []string{a.Address()},
	})
	equal(t, must(b.WaitReady(ctx)), true)
	succeeds(t, b.WaitJoined(ctx))
	equal(t, string(first(b.Shared().Get("sale"))), "on")

	succeeds(t, b.WaitSeen(ctx, must(b.Set("load", []byte("17"))), 0))
	equal(t, a.GetFromAlive("load"), map[string][]byte{"b": []byte("17")})
	equal(t, a.Members(), []plasmid.Member{
		{ID: "a", State: plasmid.StateAlive, Address: a.Address()},
		{ID: "b", State: plasmid.StateAlive},
	})
	equal(t, a.Stats()["members_alive"], 2)
	equal(t, a.Counters()["members_alive"], 2)
	equal(t, len(a.Place("a").Machine), 12)
	equal(t, b.Place("a"), plasmid.Place{Machine: a.Place("a").Machine, Zone: "west"})
	equal(t, b.Place("nobody"), plasmid.Place{})
	equal(t, strings.Contains(must(a.Metrics()), "# TYPE plasmid_"), true)
	var report struct{ ID string }
	succeeds(t, json.Unmarshal([]byte(must(a.Report())), &report))
	equal(t, report.ID, "a")

	succeeds(t, b.Close())
	eventually(t, "left", func() bool { return first(a.Participant("b").Presence()) == plasmid.Left })
	equal(t, b.Members(), nil)
	fails(t, second(b.WaitReady(ctx)), plasmid.ErrClosed, "")
	fails(t, second(b.Metrics()), plasmid.ErrClosed, "")
}

func TestANodeWithAFileStopsOrLeaves(t *testing.T) {
	cluster, ctx := newCluster(), patient(t)
	watching := newNode(t, plasmid.Options{Cluster: cluster})
	options := plasmid.Options{Cluster: cluster, ID: "a", Path: filepath.Join(t.TempDir(), "state")}
	node := newNode(t, options)
	succeeds(t, node.WaitSeen(ctx, must(node.Set("key", []byte("value"))), 1))
	succeeds(t, node.Close())
	eventually(t, "stopped", func() bool { return stateOf(watching, "a") == plasmid.StateStopped })

	node = newNode(t, options)
	equal(t, string(first(node.Get("key"))), "value")
	succeeds(t, node.WaitJoined(ctx))
	succeeds(t, node.Leave(patience))
	equal(t, first(watching.Participant("a").Presence()), plasmid.Left)
	fails(t, node.Join("127.0.0.1"), plasmid.ErrClosed, "")
}

func TestADataDirectoryKeepsSharedKeys(t *testing.T) {
	options := plasmid.Options{Cluster: newCluster(), DataDir: t.TempDir()}
	node := newNode(t, options)
	must(node.Shared().Set("sale", []byte("on")))
	succeeds(t, node.Close())
	equal(t, string(first(newNode(t, options).Shared().Get("sale"))), "on")
}

func TestTheEnvironmentOverridesDefaults(t *testing.T) {
	t.Setenv("PLASMID_CLUSTER", "")
	fails(t, second(plasmid.NodeFromEnv(plasmid.Options{})), plasmid.ErrInvalid, "PLASMID_CLUSTER")
	t.Setenv("PLASMID_CLUSTER", newCluster())
	t.Setenv("PLASMID_ID", "from-env")
	node := must(plasmid.NodeFromEnv(plasmid.Options{ID: "default", Advertise: "127.0.0.1:9"}))
	defer node.Close()
	equal(t, node.ID(), "from-env")
	equal(t, node.Address(), "127.0.0.1:9")
	t.Setenv("PLASMID_HISTORY", "perhaps")
	fails(t, second(plasmid.NodeFromEnv(plasmid.Options{})), plasmid.ErrInvalid, "PLASMID_HISTORY")
}

func TestABadSeedIsLoggedAndExplainsATimeout(t *testing.T) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	defer listener.Close()
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Write([]byte("HTTP/1.1 400 Bad Request\r\n\r\n"))
			conn.Close()
		}
	}()
	var log journal
	seed := listener.Addr().String()
	node := newNode(t, plasmid.Options{Cluster: newCluster(), ID: "a", Logger: log.logger()})
	fails(t, node.Join("127.0.0.1:port", seed), plasmid.ErrAddress, "127.0.0.1:port")
	eventually(t, "logged", func() bool { return log.count(seed) > 0 && log.count("id=a") > 0 })
	eventually(t, "a problem", func() bool {
		return strings.Contains(strings.Join(node.Problems(), ""), seed)
	})
	fails(t, node.WaitJoined(soon(t)), context.DeadlineExceeded, seed)
}

func TestCloseLogsTheLastEvents(t *testing.T) {
	var log journal
	node := newNode(t, plasmid.Options{Cluster: newCluster(), Logger: log.logger()})
	must(node.Shared().Set("sale", nil))
	succeeds(t, node.Close())
	equal(t, log.count("no other node is known to have received"), 1)
}

func TestTheMemberExample(t *testing.T) {
	if lines := len(linesOf("../examples/member.go")); lines > 25 {
		t.Fatalf("the example has %d lines", lines)
	}
	if *member == "" {
		t.Skip("SKIPPED: make test-go builds the example")
	}
	cluster, ctx := newCluster(), patient(t)
	node := newNode(t, plasmid.Options{Cluster: cluster, ID: "test"})
	command := exec.CommandContext(ctx, *member)
	command.Env = append(os.Environ(), "PLASMID_CLUSTER="+cluster, "PLASMID_ID=example")
	output := bufio.NewScanner(must(command.StderrPipe()))
	succeeds(t, command.Start())
	succeeds(t, awaitValue(ctx, node.Host, "load", "17"))
	must(node.Shared().Set("sale", []byte("on")))
	for !strings.HasSuffix(output.Text(), `"test": "sale" is "on"`) {
		equal(t, output.Scan(), true)
	}
	succeeds(t, command.Process.Kill())
	command.Wait()
	for change, err := range node.Changes(ctx, plasmid.Filter{Participant: "example"}) {
		if must(change, err).Kind == plasmid.Fail {
			break
		}
	}
	equal(t, stateOf(node, "example"), plasmid.StateFailed)
}

func TestARefusalNamesALimitThatTheWriterCannotMeasure(t *testing.T) {
	cluster := newCluster()
	ctx := patient(t)
	more := map[string]string{"participant_bytes": "10000"}
	member := newNode(t, plasmid.Options{Cluster: cluster, ID: "member", More: more})
	must(member.WaitReady(ctx))
	writer := newNode(t, plasmid.Options{Cluster: cluster})
	must(writer.WaitReady(ctx))
	err := writer.WaitSeen(ctx, must(writer.Set("key", make([]byte, 20000))), 0)
	fails(t, err, plasmid.ErrLimit, "because its limit participant_bytes is 10000")
	equal(t, err.(*plasmid.Error).Limit, "participant_bytes")
}

func TestAWriteThatTheOnlyPeerRefusesIsNotSeen(t *testing.T) {
	cluster, ctx := newCluster(), patient(t)
	member := newNode(t, plasmid.Options{Cluster: cluster, ID: "member"})
	must(member.WaitReady(ctx))
	more := map[string]string{"value_bytes": "2000000"}
	writer := newNode(t, plasmid.Options{Cluster: cluster, More: more})
	must(writer.WaitReady(ctx))
	err := writer.WaitSeen(ctx, must(writer.Shared().Set("rules", make([]byte, 1<<20+1))), 0)
	fails(t, err, plasmid.ErrLimit, "'member' refuses 'rules'")
	equal(t, err.(*plasmid.Error).Limit, "value_bytes")
	fails(t, writer.Close(), plasmid.ErrUnconfirmed, "'member' refuses 'rules'")
}
