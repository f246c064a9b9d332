// A process of the demo. process.rs describes what it does.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"

	"plasmid"
)

func main() {
	cluster := "demo"
	if len(os.Args) > 1 {
		cluster = os.Args[1]
	}
	node := must(plasmid.NewNode(plasmid.Options{Cluster: cluster}))
	defer node.Close()
	must(node.Set("language", []byte("Go")))
	must(node.Set("pid", []byte(strconv.Itoa(os.Getpid()))))

	for change, err := range node.Changes(context.Background(), plasmid.Filter{}) {
		if must(change, err).Kind != plasmid.Set || !change.Shared {
			continue
		}
		switch change.Key {
		case "flag":
			must(node.Set("flag", change.Value))
		case "check":
			must(node.Set("checksum", fmt.Appendf(nil, "%s %016x", change.Value, checksum(node))))
		case "stop":
			return
		}
	}
}

// checksum returns a checksum of the keys and values of all processes.
func checksum(node *plasmid.Node) uint64 {
	sum := uint64(0xcbf29ce484222325)
	for _, id := range node.Participants(plasmid.Present) {
		for _, entry := range node.Entries(id) {
			if entry.Key == "checksum" {
				continue
			}
			for _, b := range fmt.Appendf(nil, "%s\x00%s\x00%s\x00", id, entry.Key, entry.Value) {
				sum = (sum ^ uint64(b)) * 0x100000001b3
			}
		}
	}
	return sum
}

func must[T any](result T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return result
}
