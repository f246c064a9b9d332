package plasmid

// #include "declarations.h"
import "C"

import (
	"errors"
	"runtime"
	"strings"
)

// A State says whether a member is running. Treat an unknown state as [StateSuspect].
type State int

// The states of members.
const (
	// StateAlive means that the member is reachable, as far as this node knows.
	StateAlive State = C.PLASMID_MEMBER_ALIVE
	// StateSuspect means that the member may not be running. A node says so only of a member that
	// is known from a state file, and that nobody has heard since. A gossiper or a program can
	// also doubt other members.
	StateSuspect State = C.PLASMID_MEMBER_SUSPECT
	// StateFailed means that the member's process has probably exited.
	StateFailed State = C.PLASMID_MEMBER_FAILED
	// StateStopped means that the member was closed, and may restart from its file.
	StateStopped State = C.PLASMID_MEMBER_STOPPED
)

func (s State) String() string {
	return nameOf([]string{"alive", "suspect", "failed", "stopped"}, int(s))
}

// A Member is a participant that has neither left nor been evicted.
type Member struct {
	ID    string
	State State
	// Address is where a node listens, such as "10.0.0.7:7527", or where a gossiper calls the
	// member. It is empty if there is none.
	Address string
}

// isOpen is for reads of a node or a gossiper, which have no result after Close.
func isOpen(err error) bool { return !errors.Is(err, ErrClosed) && found(err) }

// Members returns all members, including this node. A closed node has none.
func (n *Node) Members() []Member {
	var all *C.plasmid_members
	err := n.call(func(node *C.plasmid_node) status { return C.plasmid_node_members(node, &all) })
	return takeMembers(all, err)
}

// takeMembers drains and frees a new iterator, whose creation has returned err.
func takeMembers(all *C.plasmid_members, err error) []Member {
	defer C.plasmid_members_free(all)
	if !isOpen(err) {
		return nil
	}
	return collectAll(
		func(member *C.plasmid_member) status { return C.plasmid_members_next(all, member) },
		func(member *C.plasmid_member) Member {
			return Member{textOf(member.id), State(member.state), textOf(member.address)}
		})
}

// Stats returns the node's counters by name, such as "members_alive" and "bytes_in". The names are
// the same in every language. A closed node has none.
func (n *Node) Stats() map[string]uint64 {
	var all *C.plasmid_counters
	err := n.call(func(node *C.plasmid_node) status { return C.plasmid_node_counters(node, &all) })
	return takeCounters(all, err)
}

// takeCounters drains and frees a new iterator, whose creation has returned err.
func takeCounters(all *C.plasmid_counters, err error) map[string]uint64 {
	defer C.plasmid_counters_free(all)
	if !isOpen(err) {
		return nil
	}
	stats := map[string]uint64{}
	collectAll(
		func(counter *C.plasmid_counter) status { return C.plasmid_counters_next(all, counter) },
		func(counter *C.plasmid_counter) struct{} {
			stats[textOf(counter.name)] = uint64(counter.value)
			return struct{}{}
		})
	return stats
}

// Counters is the same as [Node.Stats], under the name that all languages have.
func (n *Node) Counters() map[string]uint64 { return n.Stats() }

func (n *Node) text(function func(*C.plasmid_node, **C.plasmid_bytes) status) (string, error) {
	defer runtime.KeepAlive(n.Host)
	return n.node.text(function)
}

// Address returns the address at which the node accepts connections. It is empty if the node does
// not listen, is closed, or listens on all interfaces and has had no connection yet.
func (n *Node) Address() string {
	return n.shortText(func(node *C.plasmid_node, out []byte, length *C.size_t) status {
		return C.plasmid_node_address(node, data(out), size(out), length)
	})
}

// A Place says where a member runs.
type Place struct {
	Machine string // the same for all nodes of one machine, but a reboot can change it
	Zone    string // the member's [Options.Zone]
}

// Place returns the machine and the zone of the member with this id. Both are empty if the member
// is unknown, or the node is closed.
func (n *Node) Place(id string) Place {
	return Place{
		Machine: n.shortText(func(node *C.plasmid_node, out []byte, length *C.size_t) status {
			return C.plasmid_node_machine_of(
				node, chars(id), size(id), data(out), size(out), length)
		}),
		Zone: n.shortText(func(node *C.plasmid_node, out []byte, length *C.size_t) status {
			return C.plasmid_node_zone_of(node, chars(id), size(id), data(out), size(out), length)
		}),
	}
}

// shortText returns what read copies to a small buffer, or "" if there is nothing to read.
func (n *Node) shortText(read func(*C.plasmid_node, []byte, *C.size_t) status) string {
	out := make([]byte, 128)
	var length C.size_t
	if !isOpen(n.call(func(node *C.plasmid_node) status { return read(node, out, &length) })) {
		return ""
	}
	return string(out[:length])
}

// Problems returns what is wrong now, such as a seed that fails or a file that cannot be written.
// A closed node has one problem, which says so.
func (n *Node) Problems() []string {
	return problemsOf(n.text(func(node *C.plasmid_node, text **C.plasmid_bytes) status {
		return C.plasmid_node_problems_bytes(node, text)
	}))
}

// problemsOf splits the lines of the library. An error is the only problem.
func problemsOf(text string, err error) []string {
	if err != nil {
		return []string{err.Error()}
	}
	return strings.FieldsFunc(text, func(c rune) bool { return c == '\n' })
}

// Metrics returns the counters in the text format of Prometheus. Serve them with the content type
// "text/plain; version=0.0.4".
func (n *Node) Metrics() (string, error) {
	return n.text(func(node *C.plasmid_node, text **C.plasmid_bytes) status {
		return C.plasmid_node_metrics_bytes(node, text)
	})
}

// Report returns the node's addresses, counters, members, problems and latest events as JSON.
func (n *Node) Report() (string, error) {
	return n.text(func(node *C.plasmid_node, text **C.plasmid_bytes) status {
		return C.plasmid_node_report_bytes(node, text)
	})
}
