package plasmid

// #include "declarations.h"
import "C"

import (
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"time"
)

// Options configure a node, a host, or a gossiper together with its host. A field with its zero
// value keeps the default. A field that cannot apply is an error.
type Options struct {
	// Cluster is the name of the cluster. A node needs one.
	Cluster string
	// ID is unique in the cluster. A host without a node needs one. The default of a node or a
	// gossiper is the id in its file. Or else it is a node's hostname and port, and a gossiper's
	// address after a random prefix.
	ID string

	// Seeds are where to look for the cluster: addresses, DNS names, or "file:PATH". A node also
	// looks on its machine. A gossiper takes names and files only on UDP.
	Seeds []string
	// Listen is the address on which a node listens, or "none". The default is the first free port
	// from 7527: on all interfaces with a secret, and otherwise on loopback.
	Listen string
	// Advertise is the address at which the others reach this member, if it cannot detect that.
	Advertise string
	// Zone is the zone of this machine, such as "eu-west-1a". A change enters each zone once.
	Zone string
	// Gateway prefers this node for passing changes on to other machines and zones.
	Gateway bool
	// NoSharedMemory makes a node on Linux push to the others of its machine over TCP.
	NoSharedMemory bool

	// Secrets come from [NewSecret]. The first one seals messages, and any of them opens one.
	Secrets []string
	// SecretsFile is a file with one secret on each line. These follow the Secrets.
	SecretsFile string

	// DataDir is a directory in which a node keeps the shared keys. All processes of a machine can
	// use the same one.
	DataDir string
	// Path is a file that keeps the whole state of one process.
	Path string
	// Relaxed lets writes return before they are in the file at Path.
	Relaxed bool

	// FailureTimeout is how long this member can be frozen or unreachable before the others count
	// it as failed. The default is 10 s. A node takes 2 s to 10 minutes.
	FailureTimeout time.Duration
	// Interval, Budget and BytesPerSecond are those of [GossiperOptions].
	Interval       time.Duration
	Budget         int
	BytesPerSecond uint64
	// EvictAfter is how long a member can be silent before it is evicted. A negative time means
	// never. The default is an hour for a node, and never for a host without a node.
	EvictAfter time.Duration
	// Compression compresses large messages on streams, if the peer does so too.
	Compression bool
	// WritesPerMinute is how often a program without a node would like to write. It turns on flow
	// control. See [Host.WriteDelay].
	WritesPerMinute uint64
	// KeepMessages is how long a sender keeps its messages for the members that lack them. The
	// default is 20 s. Give all members the same time.
	KeepMessages time.Duration

	// More sets any option of the library by name, such as "value_bytes": "4MiB". It overrides the
	// fields above. An unknown name is an error.
	More map[string]string

	// Logger receives the warnings of a node or a host. Without one, a node uses [slog.Default],
	// and a host prints to standard error. [Host.Close] waits up to three seconds for the logger to
	// take a node's last warnings.
	Logger *slog.Logger
}

// byName returns the options that the library reads from text.
func (o *Options) byName() map[string]string {
	all := map[string]string{
		"listen":       o.Listen,
		"advertise":    o.Advertise,
		"zone":         o.Zone,
		"secrets_file": o.SecretsFile,
	}
	maps.DeleteFunc(all, func(_, text string) bool { return text == "" })
	if o.Gateway {
		all["gateway"] = "on"
	}
	if o.NoSharedMemory {
		all["shared_memory"] = "off"
	}
	if o.Relaxed {
		all["relaxed"] = "on"
	}
	if o.Compression {
		all["compression"] = "on"
	}
	if o.WritesPerMinute != 0 {
		all["writes_per_minute"] = strconv.FormatUint(o.WritesPerMinute, 10)
	}
	if o.KeepMessages != 0 {
		all["keep_messages_ms"] = strconv.FormatUint(uint64(millis(o.KeepMessages)), 10)
	}
	if o.FailureTimeout != 0 {
		all["failure_timeout_ms"] = strconv.FormatUint(uint64(millis(o.FailureTimeout)), 10)
	}
	if o.Interval != 0 {
		all["interval_ms"] = strconv.FormatInt(o.Interval.Milliseconds(), 10)
	}
	if o.Budget != 0 {
		all["budget"] = strconv.Itoa(o.Budget)
	}
	if o.BytesPerSecond != 0 {
		all["bytes_per_second"] = strconv.FormatUint(o.BytesPerSecond, 10)
	}
	if o.EvictAfter != 0 {
		all["evict_after_ms"] = strconv.FormatUint(uint64(millis(o.EvictAfter)), 10)
	}
	maps.Copy(all, o.More)
	return all
}

// config returns the options for the library. For a plain host, the id is none of them. The config
// keeps the first error of a setter, and the call that uses the config returns it.
func (o *Options) config(id string) *C.plasmid_config {
	var config *C.plasmid_config
	C.plasmid_config_new(&config)
	C.plasmid_config_set_cluster(config, chars(o.Cluster), size(o.Cluster))
	for _, seed := range o.Seeds {
		C.plasmid_config_add_seed(config, chars(seed), size(seed))
	}
	for _, secret := range o.Secrets {
		C.plasmid_config_add_secret(config, chars(secret), size(secret))
	}
	if o.Path != "" {
		C.plasmid_config_set_path(config, chars(o.Path), size(o.Path))
	}
	if o.DataDir != "" {
		C.plasmid_config_set_data_dir(config, chars(o.DataDir), size(o.DataDir))
	}
	named := o.byName()
	if _, isSet := named["id"]; id != "" && !isSet {
		named["id"] = id
	}
	for _, name := range slices.Sorted(maps.Keys(named)) {
		text := named[name]
		C.plasmid_config_set_text(config, chars(name), size(name), chars(text), size(text))
	}
	return config
}

// hasCluster lets NewNode name the missing field. The library would name a function of C.
func (o *Options) hasCluster() bool { return o.Cluster != "" || o.More["cluster"] != "" }
