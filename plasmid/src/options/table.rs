//! The table of all options.

use std::time::Duration;

use plasmid_core::{Digests, Ordering};

use crate::options::info::OptionInfo;
use crate::options::info::OptionScope::{
    Both, Gossiper, Host, HostTests, Limit, Members, Node, Tests,
};
use crate::options::info::Setter::{
    Bytes, Choice, Flag, List, Number, Path, Secrets, SecretsFile, Text,
};
use crate::sys::COMPRESSION;

/// Converts milliseconds to a duration, or 0 to `None`.
fn period(ms: u64) -> Option<Duration> {
    Some(Duration::from_millis(ms)).filter(|period| !period.is_zero())
}

/// Every option, in the order of the docs. A test checks the defaults against the code.
pub(super) static OPTIONS: &[OptionInfo] = &[
    OptionInfo {
        name: "cluster",
        scope: Both,
        defaults: ("", ""),
        setter: Bytes(|v, name| v.config.cluster = name),
        text: "The name of the cluster. A host refuses messages from other clusters. A node needs \
               a name.",
    },
    OptionInfo {
        name: "id",
        scope: Members,
        defaults: ("", ""),
        setter: Bytes(|v, id| v.id = Some(id)),
        text: "The id of the member, unique in the cluster. By default, the id in its file. Or \
               else a node's hostname and port, and a gossiper's address after a random prefix.",
    },
    OptionInfo {
        name: "seeds",
        scope: Members,
        defaults: ("", ""),
        setter: List(|v, seeds| v.seeds = seeds),
        text: "Where to look for the cluster: addresses, DNS names, or `file:PATH`. A node also \
               looks on its machine. A gossiper takes names and files only on UDP.",
    },
    OptionInfo {
        name: "listen",
        scope: Node,
        defaults: ("", ""),
        setter: Text(|v, address| v.listen = Some(address)),
        text: "The address to listen on. By default, the first free port from 7527: on all \
               interfaces with a secret, and otherwise on loopback.",
    },
    OptionInfo {
        name: "advertise",
        scope: Members,
        defaults: ("", ""),
        setter: Text(|v, address| v.advertise = Some(address)),
        text: "The address at which the others reach this member, if it cannot detect that.",
    },
    OptionInfo {
        name: "zone",
        scope: Node,
        defaults: ("", ""),
        setter: Text(|v, name| v.zone = Some(name).filter(|name| !name.is_empty())),
        text: "The zone of this machine, such as `eu-west-1a`. A change enters each zone once.",
    },
    OptionInfo {
        name: "gateway",
        scope: Node,
        defaults: ("", "off"),
        setter: Flag(|v, on| v.is_gateway = on),
        text: "Prefer this node for passing changes on to other machines and zones. The agent \
               does so by default.",
    },
    OptionInfo {
        name: "shared_memory",
        scope: Node,
        defaults: ("", "on"),
        setter: Flag(|v, on| v.avoids_shared_memory = !on),
        text: "On Linux, push to the other nodes of this machine through shared memory.",
    },
    OptionInfo {
        name: "secrets",
        scope: Both,
        defaults: ("", ""),
        setter: Secrets(|v, secrets| v.config.secrets = secrets),
        text: "The secrets of the cluster. The first one seals messages, and any of them opens \
               one.",
    },
    OptionInfo {
        name: "secrets_file",
        scope: Both,
        defaults: ("", ""),
        setter: SecretsFile(|v, secrets| v.file_secrets = secrets),
        text: "A file with one secret on each line, of at most 64 KiB. These follow the \
               `secrets`.",
    },
    OptionInfo {
        name: "accept_unsealed",
        scope: Both,
        defaults: ("off", "off"),
        setter: Flag(|v, on| v.config.accept_unsealed = on),
        text: "Accept peers without a secret too, while you introduce secrets in a running \
               cluster.",
    },
    OptionInfo {
        name: "data_dir",
        scope: Node,
        defaults: ("", ""),
        setter: Path(|v, path| v.data_dir = Some(path)),
        text: "A directory that keeps the shared keys. All processes of a machine can use the \
               same one.",
    },
    OptionInfo {
        name: "path",
        scope: Both,
        defaults: ("", ""),
        setter: Path(|v, path| v.path = Some(path)),
        text: "A file that keeps the whole state of one process.",
    },
    OptionInfo {
        name: "relaxed",
        scope: Both,
        defaults: ("off", "off"),
        setter: Flag(|v, on| v.is_relaxed = on),
        text: "Let writes return before they are in the file at `path`.",
    },
    OptionInfo {
        name: "history",
        scope: Both,
        defaults: ("on", "off"),
        setter: Flag(|v, on| v.config.state.history = on),
        text: "Keep and send replaced values too.",
    },
    OptionInfo {
        name: "ordering",
        scope: Both,
        defaults: ("depth", "depth"),
        setter: Choice(&["depth", "breadth"], |v, at| {
            v.config.ordering = [Ordering::Depth, Ordering::Breadth][at];
        }),
        text: "The order in which this host sends updates that need several messages.",
    },
    OptionInfo {
        name: "writes_per_minute",
        scope: Host,
        defaults: ("0", ""),
        setter: Number(|v, desired| v.writes_per_minute = desired),
        text: "How often the program would like to write. Any number but 0 turns on flow control, \
               which advises a pace that the datagrams can carry.",
    },
    OptionInfo {
        name: "keep_messages_ms",
        scope: Both,
        defaults: ("20s", "20s"),
        setter: Number(|v, ms| v.keep_messages_ms = Some(ms)),
        text: "How long a sender keeps its messages for the members that lack them. Give all \
               members the same time.",
    },
    OptionInfo {
        name: "failure_timeout_ms",
        scope: Members,
        defaults: ("", "10s"),
        setter: Number(|v, ms| v.failure_timeout = Some(Duration::from_millis(ms))),
        text: "How long this member can be frozen or unreachable before the others count it as \
               failed. A node takes 2s to 10m.",
    },
    OptionInfo {
        name: "interval_ms",
        scope: Gossiper,
        defaults: ("", ""),
        setter: Number(|v, ms| v.interval = Duration::from_millis(ms)),
        text: "The time between two rounds that a gossiper starts, from 10ms to a day. By default, \
               1s, or a tenth of a shorter `failure_timeout_ms`.",
    },
    OptionInfo {
        name: "budget",
        scope: Gossiper,
        defaults: ("", ""),
        setter: Number(|v, len| v.budget = Some(len)),
        text: "The maximum size of a datagram, by default 1200 bytes. Give all gossipers the same.",
    },
    OptionInfo {
        name: "bytes_per_second",
        scope: Gossiper,
        defaults: ("", ""),
        setter: Number(|v, rate| v.bytes_per_second = rate),
        text: "The most that a gossiper sends on average, and about the most that the others send \
               to it. By default, there is no limit.",
    },
    OptionInfo {
        name: "evict_after_ms",
        scope: Both,
        defaults: ("0", "1h"),
        setter: Number(|v, ms| {
            v.config.evict_after = period(ms);
            v.evict_after = Some(Duration::from_millis(ms));
        }),
        text: "Evict members that have been silent for this long, on a node at least 5s. \
               0 means never.",
    },
    OptionInfo {
        name: "auto_compact",
        scope: Both,
        defaults: ("on", "on"),
        setter: Flag(|v, on| v.config.auto_compact = on),
        text: "Remove replaced values and old records of deleted keys automatically.",
    },
    OptionInfo {
        name: "tombstone_age_ms",
        scope: Both,
        defaults: ("1h", "1h"),
        setter: Number(|v, ms| v.config.tombstone_age = period(ms)),
        text: "The age at which `auto_compact` removes the records of deleted own keys. 0 means \
               never.",
    },
    OptionInfo {
        name: "generation_ahead_ms",
        scope: Both,
        defaults: ("365d", "365d"),
        setter: Number(|v, ms| v.config.generation_ahead = period(ms)),
        text: "Refuse members and shared writes whose clock is further ahead than this. 0 means \
               never.",
    },
    OptionInfo {
        name: "compression",
        scope: Both,
        defaults: ("off", "off"),
        setter: Flag(|v, on| v.config.compression = if on { COMPRESSION } else { None }),
        text: "Compress large messages on streams, if the peer does so too.",
    },
    OptionInfo {
        name: "pad_datagrams",
        scope: Both,
        defaults: ("on", "on"),
        setter: Flag(|v, on| v.config.pad_datagrams = on),
        text: "Answer a datagram with at most three times its size. All hosts must agree on this.",
    },
    OptionInfo {
        name: "digests",
        scope: Tests,
        defaults: ("smallest", "smallest"),
        setter: Choice(&["smallest", "plain", "sketch"], |v, at| {
            v.config.digests = [Digests::Smallest, Digests::Plain, Digests::Sketch][at];
        }),
        text: "The form in which the host describes its state to peers.",
    },
    OptionInfo {
        name: "generation",
        scope: HostTests,
        defaults: ("", ""),
        setter: Number(|v, number| v.generation = Some(number)),
        text: "The generation in which the host starts. By default, it comes from the clock.",
    },
    OptionInfo {
        name: "nonce",
        scope: HostTests,
        defaults: ("", ""),
        setter: Number(|v, number| v.nonce = Some(number)),
        text: "The number that tells two processes with one id apart. By default, it is random.",
    },
    OptionInfo {
        name: "seed",
        scope: HostTests,
        defaults: ("", ""),
        setter: Number(|v, number| v.seed = Some(number)),
        text: "The seed of every random choice of the host. By default, it is random.",
    },
    OptionInfo {
        name: "key_bytes",
        scope: Limit,
        defaults: ("1024", "1024"),
        setter: Number(|v, max| v.config.limits.key_bytes = max),
        text: "The size of a key.",
    },
    OptionInfo {
        name: "value_bytes",
        scope: Limit,
        defaults: ("1MiB", "1MiB"),
        setter: Number(|v, max| v.config.limits.value_bytes = max),
        text: "The size of a value. A value that does not fit into a message is sent in \
               fragments.",
    },
    OptionInfo {
        name: "message_bytes",
        scope: Limit,
        defaults: ("16MiB", "16MiB"),
        setter: Number(|v, max| v.config.limits.message_bytes = max),
        text: "The size of a message, and of one update or batch.",
    },
    OptionInfo {
        name: "participants",
        scope: Limit,
        defaults: ("65536", "65536"),
        setter: Number(|v, max| v.config.limits.participants = max),
        text: "The number of members, including this one.",
    },
    OptionInfo {
        name: "keys_per_participant",
        scope: Limit,
        defaults: ("131072", "131072"),
        setter: Number(|v, max| v.config.limits.keys_per_participant = max),
        text: "The number of own keys of one member.",
    },
    OptionInfo {
        name: "shared_keys",
        scope: Limit,
        defaults: ("65536", "65536"),
        setter: Number(|v, max| v.config.limits.shared_keys = max),
        text: "The number of shared keys without a TTL. Only local writes are refused.",
    },
    OptionInfo {
        name: "ttl_keys",
        scope: Limit,
        defaults: ("65536", "65536"),
        setter: Number(|v, max| v.config.limits.ttl_keys = max),
        text: "The number of shared keys whose TTL has not ended, deleted or not. Only local \
               writes are refused.",
    },
    OptionInfo {
        name: "participant_bytes",
        scope: Limit,
        defaults: ("256MiB", "256MiB"),
        setter: Number(|v, max| v.config.limits.participant_bytes = max),
        text: "The memory for one member's map. An update uses about 35 bytes besides its key and \
               value.",
    },
    OptionInfo {
        name: "state_bytes",
        scope: Limit,
        defaults: ("1GiB", "1GiB"),
        setter: Number(|v, max| v.config.limits.state_bytes = max),
        text: "The memory for the shared keys and the maps of all other members.",
    },
    OptionInfo {
        name: "fragment_bytes",
        scope: Limit,
        defaults: ("64MiB", "64MiB"),
        setter: Number(|v, max| v.config.limits.fragment_bytes = max),
        text: "The memory for large updates that have arrived only in part.",
    },
    OptionInfo {
        name: "departed",
        scope: Limit,
        defaults: ("16384", "16384"),
        setter: Number(|v, max| v.config.limits.departed = max),
        text: "The number of former members that the host remembers, so that stale messages \
               cannot bring them back.",
    },
    OptionInfo {
        name: "change_records",
        scope: Limit,
        defaults: ("65536", "65536"),
        setter: Number(|v, max| v.config.limits.change_records = max),
        text: "The number of changes that a reader can fall behind before it gets whole maps \
               again.",
    },
];
