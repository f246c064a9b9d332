package plasmid_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net"

	"plasmid"
)

func ExampleHost_Sync() {
	a, errA := plasmid.NewHost(plasmid.Options{ID: "a"})
	b, errB := plasmid.NewHost(plasmid.Options{ID: "b"})
	if err := errors.Join(errA, errB); err != nil {
		log.Fatal(err)
	}
	defer a.Close()
	defer b.Close()
	if _, err := b.Set("shape", []byte("round")); err != nil {
		log.Fatal(err)
	}

	ctx := context.Background()
	near, far := net.Pipe() // or a TCP or TLS connection
	go b.Serve(ctx, far, plasmid.ServeOptions{})
	if err := a.Sync(ctx, near, plasmid.SyncOptions{}); err != nil {
		log.Fatal(err)
	}

	shape, _ := a.GetFrom("b", "shape")
	fmt.Printf("b's shape is %s\n", shape)
	// Output: b's shape is round
}
