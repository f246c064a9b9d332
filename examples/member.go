package main

import (
	"context"
	"log"

	"plasmid"
)

func main() {
	node, err := plasmid.NodeFromEnv(plasmid.Options{Cluster: "shop"})
	if err != nil {
		log.Fatal(err)
	}
	if _, err := node.Set("load", []byte("17")); err != nil {
		log.Fatal(err)
	}
	for change, err := range node.Changes(context.Background(), plasmid.Filter{}) {
		if err != nil {
			log.Fatal(err)
		} else if change.Kind == plasmid.Set {
			log.Printf("%q: %q is %q", change.Participant, change.Key, change.Value)
		}
	}
}
