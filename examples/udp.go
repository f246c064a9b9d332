// A member of a cluster over UDP, with metrics on the same port of TCP. Usage: udp IP:PORT
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/signal"
	"syscall"

	"plasmid"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	address := net.UDPAddrFromAddrPort(must(netip.ParseAddrPort(os.Args[1])))
	conn := must(net.ListenUDP("udp", address))
	gossiper := must(plasmid.UDPGossiperFromEnv(conn, plasmid.Options{Cluster: "shop"}))
	http.HandleFunc("/metrics", func(w http.ResponseWriter, _ *http.Request) {
		text, _ := gossiper.Metrics()
		fmt.Fprint(w, text)
	})
	go func() { log.Print(http.ListenAndServe(os.Args[1], nil)) }()
	if gossiper.WaitReady(ctx) == nil {
		must(gossiper.Host().Set("load", []byte("17")))
	}
	<-ctx.Done()
	must(0, gossiper.Close())
}
