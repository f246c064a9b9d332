// Compares the CPU time of a call in Go with that of the same call in C, in one process.
package main

import (
	"fmt"
	"log"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"plasmid"
)

const (
	samples = 11
	calls   = 50_000
	// padding keeps the buffers of parallel readers in different cache lines.
	padding = 128
)

// loops make a number of calls on one host, with each key in turn.
type loops struct {
	set     func(calls int)
	getInto func(calls int) // into the caller's buffer
	getNew  func(calls int) // into new memory
	free    func()
}

func inGo(keys string, value []byte) loops {
	options := plasmid.Options{ID: "a", More: map[string]string{"history": "off"}}
	host, err := plasmid.NewHost(options)
	if err != nil {
		log.Fatal(err)
	}
	next := func(at int) int {
		if at += keyBytes; at == len(keys) {
			return 0
		}
		return at
	}
	return loops{
		set: func(calls int) {
			for at := 0; calls > 0; at, calls = next(at), calls-1 {
				if _, err := host.Set(keys[at:at+keyBytes], value); err != nil {
					log.Fatal(err)
				}
			}
		},
		getInto: func(calls int) {
			buffer := make([]byte, 0, len(value)+padding)
			for at := 0; calls > 0; at, calls = next(at), calls-1 {
				if _, ok := host.AppendGet(buffer, keys[at:at+keyBytes]); !ok {
					log.Fatal("a key is missing")
				}
			}
		},
		getNew: func(calls int) {
			for at := 0; calls > 0; at, calls = next(at), calls-1 {
				if _, ok := host.Get(keys[at : at+keyBytes]); !ok {
					log.Fatal("a key is missing")
				}
			}
		},
		free: func() { host.Close() },
	}
}

// nanos returns the CPU time of one call, while each of the goroutines runs the loop.
func nanos(loop func(int), goroutines int) float64 {
	var running sync.WaitGroup
	running.Add(goroutines)
	start := cpuNanos()
	for range goroutines {
		go func() {
			defer running.Done()
			loop(calls)
		}()
	}
	running.Wait()
	return (cpuNanos() - start) / float64(calls*goroutines)
}

// compare prints the medians of samples that alternate between the languages.
func compare(row string, ours, theirs func(int), goroutines int) {
	var inGo, inC []float64
	for range samples {
		inGo, inC = append(inGo, nanos(ours, goroutines)), append(inC, nanos(theirs, goroutines))
	}
	slices.Sort(inGo)
	slices.Sort(inC)
	a, b := inGo[samples/2], inC[samples/2]
	verdict := ""
	if a > 2*b {
		verdict = "  above 2"
	}
	fmt.Printf("%s %7d %7.0f %7.0f %6.2f%s\n", row, goroutines, a, b, a/b, verdict)
}

// kept makes the compiler allocate a copy.
var kept []byte

func main() {
	fmt.Println("Set beside plasmid_host_set, AppendGet beside plasmid_host_get, and Get beside")
	fmt.Println("plasmid_host_get_bytes, which also allocates its result.")
	fmt.Println("call         keys  bytes threads  Go, ns   C, ns  ratio")
	readers := max(2, min(runtime.GOMAXPROCS(0), 8))
	allocations := 0.0
	for _, size := range [][2]int{{10, 16}, {1000, 16}, {10_000, 64}, {100_000, 64}, {1000, 1024}} {
		count, value := size[0], make([]byte, size[1])
		var keys strings.Builder
		for number := range count {
			fmt.Fprintf(&keys, "key-%012d", number)
		}
		ours, theirs := inGo(keys.String(), value), inC(keys.String(), value)
		ours.set(count)
		theirs.set(count)
		row := func(call string) string {
			return fmt.Sprintf("%-9s %7d %6d", call, count, len(value))
		}
		compare(row("Set"), ours.set, theirs.set, 1)
		for _, goroutines := range []int{1, readers} {
			compare(row("AppendGet"), ours.getInto, theirs.getInto, goroutines)
			compare(row("Get"), ours.getNew, theirs.getNew, goroutines)
		}
		allocations += testing.AllocsPerRun(1, func() { ours.set(calls) })
		ours.free()
		theirs.free()
	}
	fmt.Printf("Allocations of Set, in total: %.0f\n", allocations)
	value := make([]byte, 1024)
	fmt.Printf("A new copy of 1024 bytes in Go, without plasmid: %.0f ns\n", nanos(func(calls int) {
		for range calls {
			kept = slices.Clone(value)
		}
	}, 1))
}
