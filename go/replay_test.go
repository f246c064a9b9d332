package plasmid_test

// Replays the recordings. tests/transcripts/RECORDINGS.md describes their lines.

import (
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"plasmid"
)

var recordings = flag.String("recordings", "../target/recordings", "from `make recordings`")

func TestRecordings(t *testing.T) {
	paths := must(filepath.Glob(filepath.Join(*recordings, "*.txt")))
	if len(paths) < 100 {
		t.Fatalf("%s has only %d recordings: run make recordings", *recordings, len(paths))
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			t.Parallel()
			lines := linesOf(path)
			if testing.Short() {
				lines = lines[:min(len(lines), 100)]
			}
			succeeds(t, replay(lines, t.TempDir()))
		})
	}
}

func TestAReplayFailsAtEveryChangedLine(t *testing.T) {
	lines := linesOf(filepath.Join(*recordings, "two_hosts.txt"))
	failsAt := func(at int, line, text string) {
		changed := append(lines[:at:at], line)
		got := fmt.Sprint(replay(changed, t.TempDir()))
		place := fmt.Sprintf("line %d: ", at+1)
		if !strings.HasPrefix(got, place) || !strings.Contains(got, text) {
			t.Fatalf("%s%s: got %v", place, line, got)
		}
	}
	for at, line := range lines[:min(len(lines), many(200))] {
		last := "0"
		if strings.HasSuffix(line, last) {
			last = "1"
		}
		failsAt(at, line[:len(line)-1]+last, "instead of")
	}
	failsAt(2, "@1 put x61 x62 = 1", "unknown verb put")
	failsAt(2, "@1 set x61 x62 color=red = 1", "unused")
}

func linesOf(path string) []string {
	return strings.Split(strings.TrimSpace(string(must(os.ReadFile(path)))), "\n")
}

// replay returns an error for the first line with another result. State files go in directory.
func replay(lines []string, directory string) (err error) {
	objects := []any{library(directory)}
	at := 0
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("line %d: %v", at+1, problem)
		}
		for _, object := range objects[1:] {
			object.(io.Closer).Close()
		}
	}()
	for ; at < len(lines); at++ {
		text, expected, _ := strings.Cut(lines[at], " = ")
		words := strings.Split(text, " ")
		c := parseCall(words[1], words[2:])
		result, err := c.run(objects[must(strconv.Atoi(words[0][1:]))])
		if len(c.arguments)+len(c.options) > 0 {
			panic(fmt.Sprint("unused words: ", c.arguments, c.options))
		}
		var got string
		if err != nil {
			got = reason(err)
		} else if _, isNew := result.(io.Closer); isNew {
			got, objects = fmt.Sprint("@", len(objects)), append(objects, result)
		} else {
			got = format(result)
		}
		if got != expected {
			panic(fmt.Sprintf("%s returns %.300s instead of %.300s", c.verb, got, expected))
		}
	}
	return nil
}

// A call has the words of a line that the replay has not used yet.
type call struct {
	verb      string
	arguments []string
	options   map[string]string
}

func parseCall(verb string, words []string) *call {
	c := &call{verb: verb, options: map[string]string{}}
	for _, word := range words {
		if name, value, isOption := strings.Cut(word, "="); isOption {
			c.options[name] = value
		} else {
			c.arguments = append(c.arguments, word)
		}
	}
	return c
}

func (c *call) word() (word string) {
	word, c.arguments = c.arguments[0], c.arguments[1:]
	return word
}

func (c *call) bytes() []byte  { return unhex(c.word()) }
func (c *call) text() string   { return string(c.bytes()) }
func (c *call) number() uint64 { return must(strconv.ParseUint(c.word(), 10, 64)) }

// option returns an empty word for an option that is not given.
func (c *call) option(name string) string {
	defer delete(c.options, name)
	return c.options[name]
}

func (c *call) textOption(name string) string { return string(unhex(c.option(name))) }

func unhex(word string) []byte { return must(hex.DecodeString(strings.TrimPrefix(word, "x"))) }

// A list is written as [A,B], and a string as a word. Other results are bytes, numbers or flags.
type list []any

func format(result any) string {
	switch result := result.(type) {
	case nil:
		return "none"
	case []byte:
		if result == nil {
			return "none"
		}
		return "x" + hex.EncodeToString(result)
	case list:
		items := make([]string, len(result))
		for at, item := range result {
			items[at] = format(item)
		}
		return "[" + strings.Join(items, ",") + "]"
	}
	return fmt.Sprint(result)
}

func reason(err error) string {
	var failure *plasmid.Error
	if !errors.As(err, &failure) {
		return err.Error()
	}
	switch failure.Code {
	case plasmid.ErrBudget:
		return fmt.Sprint("! budget ", failure.Needed)
	case plasmid.ErrLimit:
		return "! limit " + failure.Limit
	case plasmid.ErrNotFound:
		return "! unknown_participant"
	case plasmid.ErrInvalid:
		return "! own_participant"
	}
	return strings.NewReplacer("plasmid: ", "! ", " ", "_").Replace(failure.Code.Error())
}
