// Times the calls of table.toml in Go. benches/calls.py inserts them, and explains the protocol.
package main

import (
	"context"
	"fmt"
	"iter"
	"net"
	"os"
	"strconv"
	"syscall"
	"time"
	"unsafe"

	. "plasmid"
)

const key, few, member, day, wait = "few/0", "few/", "m0", 24 * time.Hour, 10 * time.Second

var (
	value   = []byte("a value of thirty-two characters")
	buffer  = make([]byte, 1<<16)
	options = Options{Cluster: "calls"}
	ctx     = context.Background()
	turn    int
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](result T, err error) T {
	check(err)
	return result
}

func fresh() []byte {
	turn++
	return value[turn%2:]
}

func pull(target, source *Host) {
	stream := must(target.NewStream(SyncOptions{}))
	exchange := must(source.NewExchange(ServeOptions{}))
	for !must(stream.Finished()) {
		check(exchange.Receive(buffer[:must(stream.Transmit(buffer))]))
		check(stream.Receive(buffer[:must(exchange.Transmit(buffer))]))
	}
	stream.Close()
	exchange.Close()
}

// steps returns a function that waits for the next item, and one that ends the loop.
func steps[T any](items iter.Seq2[T, error]) (func(), func()) {
	next, stop := iter.Pull2(items)
	return func() { _, err, _ := next(); check(err) }, stop
}

func udp() *net.UDPConn {
	return must(net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))
}

func now() float64 {
	const processClock = 2
	var spent syscall.Timespec
	syscall.RawSyscall(syscall.SYS_CLOCK_GETTIME, processClock, uintptr(unsafe.Pointer(&spent)), 0)
	return float64(spent.Nano()) / 1e9
}

func main() {
	snapshot := must(os.ReadFile("snapshot"))
	restore := func() *Host { return must(Restore(snapshot, options)) }
	create := func(id string) *Host { return must(NewHost(Options{Cluster: "calls", ID: id})) }
	host, spare, watched := restore(), restore(), restore()
	peer, guest, gossiped := create("peer"), create("guest"), create("gossiped")
	pull(peer, host)
	pull(host, peer)
	pull(gossiped, host)
	gossiper := must(gossiped.NewGossiper(GossiperOptions{Address: "here"}))
	onUDP := must(NewUDPGossiper(udp(), options))
	node := must(NewNode(Options{Cluster: "calls", ID: "node"}))
	must(node.WaitReady(ctx))
	pull(node.Host, host)
	mate := must(NewNode(Options{Cluster: "calls", ID: "mate"}))
	defer mate.Close()
	check(mate.WaitJoined(ctx))
	for range must(strconv.Atoi(os.Args[1])) {
		go watched.Messages(ctx, "other/")(func(Message, error) bool { return true })
	}
	shared, totals, first := host.Shared(), host.Totals(few), host.Participant(member)
	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	// A selection of the calls may not need these.
	_ = []any{spare, guest, gossiper, onUDP, shared, totals, first, cancelled}

	for call, count := 0, 0; must(fmt.Scan(&call, &count)) == 2; {
		// The calls go here.
	}
}
