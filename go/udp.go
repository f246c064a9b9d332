package plasmid

// A gossiper on a UDP socket. This file only moves datagrams, and the library has all rules.

// #include "declarations.h"
import "C"

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"
)

// A UDPGossiper is a [Gossiper] that runs on a UDP socket, with a host of its own. Each write
// leaves at once.
type UDPGossiper struct {
	*Gossiper
	conn      *net.UDPConn
	closing   chan struct{} // closed by Close
	closeOnce sync.Once
	ended     chan struct{} // closed when err is final
	err       error
}

// NewUDPGossiper runs a new gossiper and its host on conn, which it takes over until
// [UDPGossiper.Close].
//
// [Options.Advertise] is needed only if the others cannot call the socket's own address. A seed is
// an address, a DNS name or "file:PATH", and its default port is that of the socket. Names and
// files are looked up every ten seconds.
//
// The error is [ErrAddress] for an invalid address, or if other machines can reach the socket and
// there is no secret.
func NewUDPGossiper(conn *net.UDPConn, options Options) (*UDPGossiper, error) {
	return startUDP(conn, options, false)
}

// UDPGossiperFromEnv is like [NewUDPGossiper], but variables such as PLASMID_SEEDS override the
// defaults. No goroutine may change the environment meanwhile.
func UDPGossiperFromEnv(conn *net.UDPConn, defaults Options) (*UDPGossiper, error) {
	return startUDP(conn, defaults, true)
}

func startUDP(conn *net.UDPConn, options Options, readsEnv bool) (*UDPGossiper, error) {
	local := conn.LocalAddr().(*net.UDPAddr).AddrPort().String()
	g, err := createGossiper(options, readsEnv,
		func(config *C.plasmid_config, gossiper **C.plasmid_gossiper) status {
			return C.plasmid_gossiper_on_udp(config, chars(local), size(local), gossiper)
		})
	if err != nil {
		return nil, err
	}
	u := &UDPGossiper{
		Gossiper: g, conn: conn, closing: make(chan struct{}), ended: make(chan struct{})}
	arrivals := make(chan Datagram)
	go u.read(arrivals)
	go func() {
		defer close(u.ended)
		u.run(arrivals)
		u.err = u.leave(arrivals)
		conn.Close()
	}()
	return u, nil
}

// WaitReady waits until the host has the members and the keys of its cluster. After the deadline of
// ctx, the error lists the current problems, such as a silent seed.
func (u *UDPGossiper) WaitReady(ctx context.Context) error {
	return u.host.waitFor(ctx, func() error {
		if isReady, err := u.IsReady(); isReady || err != nil {
			return err
		}
		if u.host.watcher.isStopped() {
			return closed("gossiper")
		}
		reasons := append([]string{"the gossiper is not ready"}, u.Problems()...)
		return &Error{Code: ErrTimedOut, Text: strings.Join(reasons, "; ")}
	})
}

// Close leaves the cluster as [Gossiper.PollClose] does, and returns its error. It also closes the
// host and the socket. Further calls wait for the first one, and return the same.
func (u *UDPGossiper) Close() error {
	u.closeOnce.Do(func() { close(u.closing) })
	<-u.ended
	return errors.Join(u.err, u.Gossiper.Close())
}

// read passes on the datagrams of the socket, until that is closed.
func (u *UDPGossiper) read(arrivals chan<- Datagram) {
	buffer := make([]byte, 1<<16)
	for {
		length, sender, err := u.conn.ReadFromUDPAddrPort(buffer)
		if errors.Is(err, net.ErrClosed) {
			u.closeOnce.Do(func() { close(u.closing) })
			return
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			_ = u.conn.SetDeadline(time.Time{}) // It would fail every further read.
		}
		if err != nil {
			continue // Some systems report here that an earlier datagram was not delivered.
		}
		select {
		case arrivals <- Datagram{sender.String(), bytes.Clone(buffer[:length])}:
		case <-u.ended:
		}
	}
}

// run sends after each datagram, each write and each timeout, until Close or an error. An error
// lasts, so leave reports it.
func (u *UDPGossiper) run(arrivals <-chan Datagram) {
	// No participant has this id, so the feed copies nothing.
	feed, err := u.host.openFeed(Filter{Participant: noParticipant}, "", 0)
	if err != nil {
		return
	}
	defer feed.free()
	for err == nil {
		var news <-chan struct{}
		if news, err = u.host.watcher.next(); err != nil || feed.skip() != nil || u.send() != nil {
			return
		}
		select {
		case datagram := <-arrivals:
			err = u.Receive(datagram.Data, datagram.Address, time.Now())
		case <-time.After(u.Timeout()):
		case <-news:
		case <-u.host.watcher.stopped:
			return
		case <-u.closing:
			return
		}
	}
}

// leave keeps the gossiper running until it has left its cluster. The poll has all lasting errors.
func (u *UDPGossiper) leave(arrivals <-chan Datagram) error {
	for {
		if isOver, err := u.PollClose(); isOver || err != nil {
			return err
		}
		select {
		case datagram := <-arrivals:
			_ = u.Receive(datagram.Data, datagram.Address, time.Now())
		case <-time.After(u.Timeout()):
		}
		_ = u.send()
	}
}

func (u *UDPGossiper) send() error {
	datagrams, err := u.Transmit(time.Now())
	for _, datagram := range datagrams {
		to, err := netip.ParseAddrPort(datagram.Address)
		if err == nil {
			_, err = u.conn.WriteToUDPAddrPort(datagram.Data, to)
		}
		if err != nil {
			u.OnSendError(datagram.Address, err)
		}
	}
	return err
}
