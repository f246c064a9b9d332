package plasmid

// #include "declarations.h"
import "C"

import (
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"time"
)

// A Node is a running member of a cluster: a [Host] with a background thread that finds the other
// members and stays in sync with them.
//
// Keep the node until you call [Host.Close]. If the program drops both the node and its host, the
// garbage collector closes the node and logs a warning.
type Node struct{ *Host }

// NewNode starts a node. It needs [Options.Cluster], and does not wait for other nodes. Without a
// secret or [Options.Listen], the node talks only to nodes on the same machine.
func NewNode(options Options) (*Node, error) {
	if !options.hasCluster() {
		return nil, invalid("a node needs the name of its cluster: set Options.Cluster")
	}
	return startNode(options, func(config *C.plasmid_config, node **C.plasmid_node) status {
		return C.plasmid_node_new(nil, 0, config, node)
	})
}

// NodeFromEnv is like [NewNode], but the variables PLASMID_CLUSTER, PLASMID_SEEDS, PLASMID_SECRETS
// and so on override the defaults. No goroutine may change the environment meanwhile.
func NodeFromEnv(defaults Options) (*Node, error) {
	if !defaults.hasCluster() && os.Getenv("PLASMID_CLUSTER") == "" {
		return nil, invalid("a node needs the name of its cluster: set PLASMID_CLUSTER")
	}
	return startNode(defaults, func(config *C.plasmid_config, node **C.plasmid_node) status {
		return C.plasmid_node_from_env(config, node)
	})
}

func startNode(
	options Options, start func(*C.plasmid_config, **C.plasmid_node) status,
) (*Node, error) {
	var node *C.plasmid_node
	var host *C.plasmid_host
	config := options.config(options.ID)
	defer C.plasmid_config_free(config)
	C.plasmid_config_keep_events(config)
	err := check(&node, start(config, &node))
	if err == nil {
		err = check(&host, C.plasmid_node_host(node, &host))
	}
	if err != nil {
		C.plasmid_host_free(host)
		C.plasmid_node_free(node)
		return nil, err
	}
	handle := &nodeHandle{handle: node, logEnded: make(chan struct{})}
	n := &Node{adopt(host, handle, options.Logger)}
	if err := n.node.startLog(n.watcher, n.resources.warn); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// A nodeHandle is the library's node. It holds descriptors, so it is freed as soon as it is closed
// and its last event is logged.
type nodeHandle struct {
	mu     sync.RWMutex // keeps free away from running calls
	handle *C.plasmid_node

	joining sync.Mutex // keeps the error text of one seed from replacing that of another

	logEnded chan struct{} // closed when no goroutine logs any more
	logged   uint64        // the number of the last event that was logged
}

// use runs function unless the node is freed.
func (n *nodeHandle) use(function func(*C.plasmid_node) error) error {
	n.mu.RLock()
	defer n.mu.RUnlock()
	if n.handle == nil {
		return closed("node")
	}
	return function(n.handle)
}

func (n *nodeHandle) call(function func(*C.plasmid_node) status) error {
	return n.use(func(node *C.plasmid_node) error {
		collect()
		return check(&node, function(node))
	})
}

func (n *nodeHandle) text(create func(*C.plasmid_node, **C.plasmid_bytes) status) (string, error) {
	var text []byte
	err := n.use(func(node *C.plasmid_node) (err error) {
		text, err = allocated(func(text **C.plasmid_bytes) status { return create(node, text) })
		return err
	})
	return string(text), err
}

func (n *nodeHandle) close() error {
	return n.call(func(node *C.plasmid_node) status { return C.plasmid_node_close(node) })
}

// free frees the node when its log has ended. The watcher must have stopped. The wait has a limit,
// because the logger's handler may itself be waiting for the close.
func (n *nodeHandle) free() {
	freed := make(chan struct{})
	go func() {
		defer close(freed)
		<-n.logEnded
		n.mu.Lock()
		defer n.mu.Unlock()
		C.plasmid_node_free(n.handle)
		n.handle = nil
	}()
	select {
	case <-freed:
	case <-time.After(3 * time.Second):
	}
}

// startLog logs the warnings about the options at once, and all later events in a goroutine.
func (n *nodeHandle) startLog(w *watcher, log func(string)) error {
	news, err := w.next()
	n.logEvents(log)
	if err != nil {
		close(n.logEnded)
		return err
	}
	go func() {
		defer close(n.logEnded)
		for <-news; !w.isStopped(); <-news {
			// Only the first call can fail.
			news, _ = w.next()
			n.logEvents(log)
		}
		n.logEvents(log)
	}()
	return nil
}

func (n *nodeHandle) logEvents(log func(string)) {
	for {
		var number C.uint64_t
		text, err := n.text(func(node *C.plasmid_node, text **C.plasmid_bytes) status {
			return C.plasmid_node_event_bytes(node, C.uint64_t(n.logged), 0, text, &number)
		})
		if err != nil {
			return
		}
		if missed := uint64(number) - n.logged - 1; missed > 0 {
			log(fmt.Sprintf("%d events are missing, because the logger was too slow", missed))
		}
		n.logged = uint64(number)
		log(text)
	}
}

func (n *Node) call(function func(*C.plasmid_node) status) error {
	defer runtime.KeepAlive(n.Host)
	return n.node.call(function)
}

// WaitReady waits until the node has the state of its cluster, and returns true. It returns false
// as soon as it is clear that nobody has any state.
//
// After the deadline of ctx, the error gives the reason, such as a silent seed. It is both
// [ErrTimedOut] and [context.DeadlineExceeded]. The node keeps trying.
func (n *Node) WaitReady(ctx context.Context) (bool, error) {
	var hasState C.uint32_t
	err := n.waitFor(ctx, func() error {
		return n.call(func(node *C.plasmid_node) status {
			return C.plasmid_node_wait_ready(node, 0, &hasState)
		})
	})
	return hasState != 0, err
}

// WaitJoined waits until the node has received the whole state of another node. Its errors are
// those of [Node.WaitReady], which most programs need instead.
func (n *Node) WaitJoined(ctx context.Context) error {
	return n.waitFor(ctx, func() error {
		return n.call(func(node *C.plasmid_node) status {
			return C.plasmid_node_wait_joined(node, 0)
		})
	})
}

// Join adds seeds to a running node, without waiting for a connection. The node keeps retrying
// them. The error covers each seed that the node cannot use. See [Options.Seeds].
func (n *Node) Join(seeds ...string) error {
	n.node.joining.Lock()
	defer n.node.joining.Unlock()
	var failures []error
	for _, seed := range seeds {
		failures = append(failures, n.call(func(node *C.plasmid_node) status {
			return C.plasmid_node_join(node, chars(seed), size(seed))
		}))
	}
	return errors.Join(failures...)
}

// Leave leaves the cluster, waits until three other nodes have confirmed that, and closes the node.
// The node is closed even after [ErrTimedOut]. Only a node with [Options.Path] needs this, because
// any other node leaves when it is closed.
func (n *Node) Leave(timeout time.Duration) error {
	err := n.call(func(node *C.plasmid_node) status {
		return C.plasmid_node_leave(node, millis(timeout))
	})
	return errors.Join(err, n.Close())
}
