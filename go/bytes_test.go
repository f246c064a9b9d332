package plasmid_test

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unsafe"

	"plasmid"
)

// A record has bytes beside a pointer. cgo refuses an untyped pointer into such an object.
type record struct {
	name string
	id   [16]byte
	room [plasmid.DatagramBytes]byte
}

// The variable keeps the record on the heap.
var onHeap *record

func TestEveryCallTakesBytesInsideAStruct(t *testing.T) {
	onHeap = &record{name: rand.Text()}
	copy(onHeap.id[:], "0123456789abcdef")
	id, room := onHeap.id[:], onHeap.room[:]
	key := unsafe.String(&id[0], len(id))
	a, b := newHost(t, key), newHost(t, "b")
	succeeds(t, a.Tick(time.Unix(1_800_000_000, 0)))

	must(a.SetTTL(key, id, time.Minute))
	must(a.Shared().SetTTL(key, id, time.Minute))
	equal(t, first(a.Participant(key).Len()), 1)
	equal(t, first(a.AppendGetFrom(room[:0], key, key)), id)
	gossip(b, a, room)
	equal(t, first(b.GetFrom(key, key)), id)

	stream := must(a.NewStream(plasmid.SyncOptions{}))
	exchange := must(b.NewExchange(plasmid.ServeOptions{}))
	succeeds(t, exchange.Receive(room[:must(stream.Transmit(room))]))
	succeeds(t, stream.Receive(room[:must(exchange.Transmit(room))]))
	fails(t, second(plasmid.Restore(id, plasmid.Options{})), plasmid.ErrMalformed, "")
	must(a.Delete(key))
	must(a.Shared().Delete(key))
}

// A lock that is released by a plain call stays held if the program recovers from a panic.
func TestEveryLockAroundACallIsReleasedByDefer(t *testing.T) {
	for _, name := range must(filepath.Glob("*.go")) {
		lines := strings.Split(string(must(os.ReadFile(name))), "\n")
		for at, line := range lines {
			isGate := strings.Contains(line, ".gate.") || strings.Contains(line, ".woken.")
			isLock := strings.HasSuffix(strings.Fields(line + " -")[0], "Lock()")
			if isGate && isLock && !strings.Contains(lines[at+1], "defer ") {
				t.Errorf("%s:%d: %s", name, at+1, line)
			}
		}
	}
}

// Go vendors only the package's own directory.
func TestAVendoredCopyCompiles(t *testing.T) {
	module := t.TempDir()
	files := map[string]string{
		"go.mod": "module app\ngo 1.24\nrequire plasmid v0.0.0\nreplace plasmid => " +
			must(os.Getwd()) + "\n",
		"app.go": "package app\nimport _ \"plasmid\"\n",
	}
	for name, text := range files {
		succeeds(t, os.WriteFile(filepath.Join(module, name), []byte(text), 0o600))
	}
	for _, words := range []string{"mod vendor", "build -tags plasmid_static ."} {
		command := exec.Command("go", strings.Fields(words)...)
		command.Dir = module
		if output, err := command.CombinedOutput(); err != nil {
			t.Fatalf("go %s: %v\n%s", words, err, output)
		}
	}
}
