package plasmid_test

// The methods for the verbs of recordings.

import (
	"cmp"
	"context"
	"iter"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"plasmid"
)

// library is the object that creates hosts. It is the directory for their files.
type library string

func (c *call) run(object any) (any, error) {
	switch object := object.(type) {
	case library:
		return c.create(string(object))
	case *plasmid.Stream:
		return c.onStream(object)
	case *plasmid.Gossiper:
		return c.onGossiper(object)
	case *messageReader:
		return c.onReader(object)
	}
	return c.onHost(object.(*plasmid.Host))
}

func (c *call) create(directory string) (any, error) {
	options := plasmid.Options{Cluster: c.textOption("cluster")}
	if secret := c.textOption("secrets"); secret != "" {
		options.Secrets = []string{secret}
	}
	if name := c.option("path"); name != "" {
		options.Path = filepath.Join(directory, name)
	}
	if content := c.option("content"); content != "" {
		must(0, os.WriteFile(options.Path, unhex(content), 0o600))
	}
	if desired := c.option("writes_per_minute"); desired != "" {
		options.WritesPerMinute = must(strconv.ParseUint(desired, 10, 64))
	}
	options.More, c.options = c.options, nil
	switch c.verb {
	case "host":
		options.ID = c.text()
		return plasmid.NewHost(options)
	case "restore":
		return plasmid.Restore(c.bytes(), options)
	}
	panic("unknown verb " + c.verb)
}

// buffers saves the time for clearing a budget of 16 MiB in each call.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

// withBudget lends a buffer to write, and formats its result.
func withBudget(budget uint64, write func([]byte) ([]byte, error)) (string, error) {
	buffer := buffers.Get().(*[]byte)
	defer buffers.Put(buffer)
	if uint64(len(*buffer)) < budget {
		*buffer = make([]byte, budget)
	}
	message, err := write((*buffer)[:budget])
	return format(append([]byte{}, message...)), err
}

func (c *call) onStream(stream *plasmid.Stream) (any, error) {
	switch c.verb {
	case "gossip":
		return nil, stream.Gossip()
	case "receive":
		return nil, stream.Receive(c.bytes())
	case "transmit":
		return withBudget(c.number(), func(buffer []byte) ([]byte, error) {
			length, err := stream.Transmit(buffer)
			return buffer[:length], err
		})
	case "finished":
		return stream.Finished()
	case "rounds":
		return stream.Rounds()
	}
	panic("unknown verb " + c.verb)
}

func (c *call) newGossiper(host *plasmid.Host) (any, error) {
	number := func(name string) int { return must(strconv.Atoi(cmp.Or(c.option(name), "0"))) }
	options := plasmid.GossiperOptions{
		Address:        c.text(),
		Budget:         number("budget"),
		Interval:       time.Duration(number("interval_ms")) * time.Millisecond,
		BytesPerSecond: uint64(number("bytes_per_second")),
		FailureTimeout: time.Duration(number("failure_timeout_ms")) * time.Millisecond,
		EvictAfter:     time.Duration(number("evict_after_ms")) * time.Millisecond,
	}
	for len(c.arguments) > 0 {
		options.Seeds = append(options.Seeds, c.text())
	}
	return host.NewGossiper(options)
}

func (c *call) onGossiper(gossiper *plasmid.Gossiper) (any, error) {
	switch c.verb {
	case "add_seed":
		return nil, gossiper.AddSeed(c.text())
	case "receive":
		return nil, gossiper.Receive(c.bytes(), c.text(), time.UnixMilli(int64(c.number())))
	case "transmit":
		all, err := gossiper.Transmit(time.UnixMilli(int64(c.number())))
		row := func(it plasmid.Datagram) any { return list{[]byte(it.Address), it.Data} }
		return listOf(all, row), err
	case "timeout_ms":
		return gossiper.Timeout().Milliseconds(), nil
	case "has_left":
		return gossiper.HasLeft()
	}
	panic("unknown verb " + c.verb)
}

// A messageReader runs the loop over messages step by step.
type messageReader struct {
	next         func() (plasmid.Message, error, bool)
	stop, cancel func()
}

func newMessageReader(host *plasmid.Host, prefix string) *messageReader {
	// Only the wait for a missing message takes this long.
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	next, stop := iter.Pull2(host.Messages(ctx, prefix))
	return &messageReader{next, stop, cancel}
}

func (r *messageReader) Close() error {
	r.stop()
	r.cancel()
	return nil
}

func (c *call) onReader(reader *messageReader) (any, error) {
	switch c.verb {
	case "close":
		return nil, reader.Close()
	case "take":
		var rows list
		for range c.number() {
			it, err, _ := reader.next()
			if err != nil {
				return nil, err
			}
			kind := map[bool]string{false: "message", true: "gap"}[it.IsGap]
			topic := orNone([]byte(it.Topic), !it.IsGap || it.Topic != "")
			rows = append(rows, list{kind, []byte(it.Sender), topic, it.Value})
		}
		return rows, nil
	}
	panic("unknown verb " + c.verb)
}

func (c *call) onHost(host *plasmid.Host) (any, error) {
	switch c.verb {
	case "set":
		return c.set(host.Set, host.SetTTL)
	case "shared_set":
		return c.set(host.Shared().Set, host.Shared().SetTTL)
	case "delete":
		return host.Delete(c.text())
	case "shared_delete":
		version, err := host.Shared().Delete(c.text())
		return orNone(version, version != 0), err
	case "batch":
		return host.Commit(c.batch())
	case "broadcast":
		return nil, host.Broadcast(c.text(), c.bytes())
	case "send":
		return nil, host.Send(c.text(), c.text(), c.bytes())
	case "messages":
		return newMessageReader(host, c.text()), nil
	case "total_add":
		ttl := must(time.ParseDuration(c.option("ttl_ms") + "ms"))
		return host.Totals(c.text()).Add(c.text(), must(strconv.ParseInt(c.word(), 10, 64)), ttl)
	case "total_get":
		return host.Totals(c.text()).Get(c.text())
	case "total_ttl_ms":
		ttl, err := host.Totals(c.text()).TTL(c.text())
		return orNone(ttl.Milliseconds(), ttl != 0), err
	case "total_clear_all":
		return nil, host.Totals(c.text()).ClearAll()
	case "total_clear":
		return nil, host.Totals(c.text()).Clear(c.text())
	case "gossiper":
		return c.newGossiper(host)
	case "mark":
		states := map[string]plasmid.State{
			"alive": plasmid.StateAlive, "suspect": plasmid.StateSuspect,
			"failed": plasmid.StateFailed, "stopped": plasmid.StateStopped,
		}
		return nil, host.Mark(c.text(), states[c.word()])
	case "leave":
		return host.Leave()
	case "evict":
		return host.Evict(c.text())
	case "compact":
		if len(c.arguments) == 0 {
			return host.Compact(plasmid.All)
		}
		return host.Compact(c.number())
	case "renew":
		return host.Renew()
	case "tick":
		return nil, host.Tick(time.UnixMilli(int64(c.number())))
	case "close":
		return nil, host.Close()
	case "changes":
		return c.changes(host)
	case "snapshot":
		return host.Snapshot()
	case "initiate":
		return withBudget(c.number(), host.Initiate)
	case "receive":
		message, again := c.bytes(), false
		answer, err := withBudget(c.number(), func(buffer []byte) (answer []byte, err error) {
			answer, again, err = host.Receive(message, buffer)
			return answer, err
		})
		if again {
			answer += " again"
		}
		return answer, err
	case "create_stream":
		keepOpen := c.option("one_round") == "false"
		pushPull := c.option("mode") == "push-pull"
		return host.NewStream(plasmid.SyncOptions{KeepOpen: keepOpen, PushPull: pushPull})
	case "exchange":
		return host.NewExchange(plasmid.ServeOptions{KeepOpen: c.option("one_round") == "false"})
	}
	return c.read(host), nil
}

func (c *call) read(host *plasmid.Host) any {
	participant := func() plasmid.Participant {
		if len(c.arguments) == 0 {
			return host.Participant(host.ID())
		}
		return host.Participant(c.text())
	}
	row := func(e plasmid.Entry) any { return list{e.Version, []byte(e.Key), e.Value} }
	switch c.verb {
	case "get":
		if id := c.option("participant"); id != "" {
			return orNone(host.GetFrom(string(unhex(id)), c.text()))
		}
		return orNone(host.Get(c.text()))
	case "history":
		entries := host.History(c.textOption("participant"), c.text())
		return listOf(entries, func(e plasmid.Entry) any { return list{e.Version, e.Value} })
	case "entries":
		return listOf(host.Entries(c.text()), row)
	case "updates":
		return listOf(host.Updates(c.text()), row)
	case "participants":
		presence := map[string]plasmid.Presence{
			"all": plasmid.AnyPresence, "present": plasmid.Present,
			"left": plasmid.Left, "evicted": plasmid.Evicted,
		}[cmp.Or(c.option("status"), "present")]
		return listOf(host.Participants(presence), func(id string) any { return []byte(id) })
	case "status":
		return orNone(participant().Presence())
	case "member_state":
		return orNone(participant().State())
	case "max_version":
		return first(participant().MaxVersion())
	case "gc_version":
		return orNone(participant().CompactedVersion())
	case "generation", "generation_of":
		return orNone(participant().Generation())
	case "acked_version":
		return orNone(participant().AckedVersion())
	case "last_heard":
		period, ok := participant().LastHeard()
		return orNone(period.Milliseconds(), ok)
	case "staleness":
		period, ok := participant().Staleness()
		return orNone(period.Milliseconds(), ok)
	case "acked_by":
		return host.AckedBy(c.number())
	case "id":
		return []byte(host.ID())
	case "conflicts":
		return host.HostStats().Conflicts
	case "skipped":
		return host.HostStats().Skipped
	case "forgotten":
		return host.HostStats().Forgotten
	case "write_delay_ms":
		return host.WriteDelay().Milliseconds()
	case "room_needed":
		return host.HostStats().RoomNeeded
	case "shared_refusals":
		return host.HostStats().SharedRefusals
	case "shared_len":
		return host.Shared().Len()
	case "shared_get":
		return orNone(host.Shared().Get(c.text()))
	case "shared_entries":
		return listOf(host.Shared().Entries(), row)
	case "shared_last_refusal":
		return cmp.Or(host.Shared().LastRefusal(), "none")
	}
	panic("unknown verb " + c.verb)
}

func (c *call) set(
	set func(string, []byte) (uint64, error),
	setTTL func(string, []byte, time.Duration) (uint64, error),
) (uint64, error) {
	if ms := c.option("ttl_ms"); ms != "" {
		return setTTL(c.text(), c.bytes(), must(time.ParseDuration(ms+"ms")))
	}
	return set(c.text(), c.bytes())
}

func (c *call) batch() (batch plasmid.Batch) {
	for len(c.arguments) > 0 {
		switch verb := c.word(); verb {
		case "set":
			batch.Set(c.text(), c.bytes())
		case "delete":
			batch.Delete(c.text())
		default:
			panic("unknown verb " + verb)
		}
	}
	return batch
}

func (c *call) changes(host *plasmid.Host) (any, error) {
	// A recorded limit of 0 means the smallest page.
	limit := max(1, must(strconv.Atoi(cmp.Or(c.option("limit"), "1024"))))
	filter := plasmid.Filter{
		Prefix: c.textOption("prefix"), Participant: c.textOption("participant"),
	}
	changes, cursor, err := host.ReadChanges(plasmid.Cursor(c.textOption("cursor")), limit, filter)
	rows := listOf(changes, func(c plasmid.Change) any {
		key := orNone([]byte(c.Key), c.Key != "")
		return list{c.Kind, []byte(c.Participant), key, c.Value, c.Version, c.Generation, c.Shared}
	})
	return list{rows, []byte(cursor)}, err
}

func orNone[T any](result T, ok bool) any {
	if !ok {
		return nil
	}
	return result
}

func listOf[T any](items []T, convert func(T) any) (all list) {
	for _, item := range items {
		all = append(all, convert(item))
	}
	return all
}
