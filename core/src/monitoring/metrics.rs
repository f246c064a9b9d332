//! The numbers for monitoring. One table names them for all languages and for Prometheus.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt::Write as _;

use crate::ground::membership::MemberState::{Alive, Failed, Stopped, Suspect};
use crate::ground::membership::Status;
use crate::host::Host;
use crate::host::refused::RefusedMessages;
use crate::monitoring::metrics::Carrier::{Gossiper, Node};

/// What carries the messages of a host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Carrier {
    /// A node, over TCP and shared memory.
    #[default]
    Node,
    /// A gossiper, over the program's datagrams.
    Gossiper,
}

/// The state of a node or a gossiper at one moment.
#[derive(Debug, Default)]
#[allow(missing_docs, reason = "the table of metrics explains the fields")]
pub struct Sample {
    pub carrier: Carrier,
    pub host: HostSample,
    pub verdicts: u64,
    pub refuted_reports: u64,
    pub is_loading: bool,
    pub behind_seconds: u64,
    pub failing_seeds: u64,
    pub problems: u64,
    pub rounds: u64,
    pub bytes_in: u64,
    pub bytes_out: u64,
    pub storage_errors: u64,

    // Of nodes.
    pub peers: u64,
    pub siblings_without_ring: u64,
    pub ring_too_large: u64,
    pub ring_gaps: u64,
    pub dismissed_connections: u64,

    // Of gossipers.
    pub datagrams_in: u64,
    pub datagrams_out: u64,
    pub channels_opened: u64,
    pub channels_accepted: u64,
}

/// The numbers that a host has by itself.
#[derive(Debug, Default)]
pub struct HostSample {
    /// The number of members, indexed by their state.
    members: [u64; 4],
    /// The number of members of which the host lacks updates that it knows to exist.
    incomplete: u64,
    own_keys: u64,
    member_keys: u64,
    shared_keys: u64,
    /// The count and the limit of totals (expiring sums), then of shares (a worker's part).
    totals: [(u64, u64); 2],
    memory: u64,
    refused: RefusedMessages,
    skipped: u64,
    shared_refusals: u64,
}

/// A metric of Prometheus. It is a counter if its name ends in `_total`, and otherwise a gauge.
struct Metric {
    /// The name, without `plasmid_`.
    name: &'static str,
    help: &'static str,
    carriers: &'static [Carrier],
    series: &'static [Series],
}

struct Series {
    /// The name in [`Sample::counters`].
    name: &'static str,
    label: Option<Label>,
    read: fn(&Sample) -> u64,
}

/// The name and the value of the label that tells the series of a metric apart.
type Label = (&'static str, &'static str);

const fn series(name: &'static str, read: fn(&Sample) -> u64) -> Series {
    Series { name, label: None, read }
}

const fn labelled(name: &'static str, label: Label, read: fn(&Sample) -> u64) -> Series {
    Series { name, label: Some(label), read }
}

const BOTH: &[Carrier] = &[Node, Gossiper];

const METRICS: &[Metric] = &[
    Metric {
        name: "members",
        help: "The members of the cluster by state, including this one.",
        carriers: BOTH,
        series: &[
            labelled("members_alive", ("state", "alive"), |s| s.host.members[Alive as usize]),
            labelled("members_suspect", ("state", "suspect"), |s| s.host.members[Suspect as usize]),
            labelled("members_failed", ("state", "failed"), |s| s.host.members[Failed as usize]),
            labelled("members_stopped", ("state", "stopped"), |s| s.host.members[Stopped as usize]),
        ],
    },
    Metric {
        name: "verdicts_total",
        help: "The times that this member has found a member to have failed.",
        carriers: BOTH,
        series: &[series("verdicts", |s| s.verdicts)],
    },
    Metric {
        name: "refuted_reports_total",
        help: "The reports that this member has seen their member refute, or has refuted itself.",
        carriers: BOTH,
        series: &[series("refuted_reports", |s| s.refuted_reports)],
    },
    Metric {
        name: "loading",
        help: "1 while this member is not ready and a peer's state is on its way, and else 0.",
        carriers: BOTH,
        series: &[series("loading", |s| u64::from(s.is_loading))],
    },
    Metric {
        name: "behind_seconds",
        help: "The age of the oldest change that this member may lack.",
        carriers: BOTH,
        series: &[series("behind_seconds", |s| s.behind_seconds)],
    },
    Metric {
        name: "behind_members",
        help: "The members of which this member lacks updates that it knows to exist.",
        carriers: BOTH,
        series: &[series("behind_members", |s| s.host.incomplete)],
    },
    Metric {
        name: "keys",
        help: "The keys that have a value: own keys, those of other members, and shared ones.",
        carriers: BOTH,
        series: &[
            labelled("own_keys", ("map", "own"), |s| s.host.own_keys),
            labelled("member_keys", ("map", "members"), |s| s.host.member_keys),
            labelled("shared_keys", ("map", "shared"), |s| s.host.shared_keys),
        ],
    },
    Metric {
        name: "totals",
        help: "The totals that this member holds, and their shares and clears.",
        carriers: BOTH,
        series: &[
            labelled("totals", ("kind", "totals"), |s| s.host.totals[0].0),
            labelled("shares", ("kind", "shares"), |s| s.host.totals[1].0),
        ],
    },
    Metric {
        name: "totals_limit",
        help: "The numbers at which this member refuses new totals.",
        carriers: BOTH,
        series: &[
            labelled("max_totals", ("kind", "totals"), |s| s.host.totals[0].1),
            labelled("max_shares", ("kind", "shares"), |s| s.host.totals[1].1),
        ],
    },
    Metric {
        name: "memory_bytes",
        help: "The approximate memory of all maps and shared keys, also deleted and expired ones.",
        carriers: BOTH,
        series: &[series("memory_bytes", |s| s.host.memory)],
    },
    Metric {
        name: "peers",
        help: "The peers with which this node has a working connection.",
        carriers: &[Node],
        series: &[series("peers", |s| s.peers)],
    },
    Metric {
        name: "siblings_without_ring",
        help: "The members on this machine with which this node shares no memory.",
        carriers: &[Node],
        series: &[series("siblings_without_ring", |s| s.siblings_without_ring)],
    },
    Metric {
        name: "ring_misses_total",
        help: "The times that a round had to bring writes to a sibling or to this node, by reason.",
        carriers: &[Node],
        series: &[
            labelled("ring_too_large", ("reason", "too_large"), |s| s.ring_too_large),
            labelled("ring_gaps", ("reason", "gap"), |s| s.ring_gaps),
        ],
    },
    Metric {
        name: "dismissed_connections_total",
        help: "The connections that this node has closed because it had too many.",
        carriers: &[Node],
        series: &[series("dismissed_connections", |s| s.dismissed_connections)],
    },
    Metric {
        name: "channels",
        help: "The open channels, by who has opened them: this gossiper or its peer.",
        carriers: &[Gossiper],
        series: &[
            labelled("channels_opened", ("opener", "self"), |s| s.channels_opened),
            labelled("channels_accepted", ("opener", "peer"), |s| s.channels_accepted),
        ],
    },
    Metric {
        name: "failing_seeds",
        help: "The seeds that do not resolve, do not answer, or close the connection.",
        carriers: BOTH,
        series: &[series("failing_seeds", |s| s.failing_seeds)],
    },
    Metric {
        name: "problems",
        help: "The current problems, which the report describes.",
        carriers: BOTH,
        series: &[series("problems", |s| s.problems)],
    },
    Metric {
        name: "rounds_total",
        help: "The complete rounds.",
        carriers: BOTH,
        series: &[series("rounds", |s| s.rounds)],
    },
    Metric {
        name: "received_bytes_total",
        help: "The bytes that this member has received.",
        carriers: BOTH,
        series: &[series("bytes_in", |s| s.bytes_in)],
    },
    Metric {
        name: "sent_bytes_total",
        help: "The bytes that this member has sent.",
        carriers: BOTH,
        series: &[series("bytes_out", |s| s.bytes_out)],
    },
    Metric {
        name: "received_datagrams_total",
        help: "The datagrams that this gossiper has received.",
        carriers: &[Gossiper],
        series: &[series("datagrams_in", |s| s.datagrams_in)],
    },
    Metric {
        name: "sent_datagrams_total",
        help: "The datagrams that this gossiper has sent.",
        carriers: &[Gossiper],
        series: &[series("datagrams_out", |s| s.datagrams_out)],
    },
    Metric {
        name: "refused_messages_total",
        help: "The messages that this member has refused, by reason.",
        carriers: BOTH,
        series: &[
            labelled("refused_malformed", ("reason", "malformed"), |s| s.host.refused.malformed),
            labelled("refused_foreign", ("reason", "foreign"), |s| s.host.refused.foreign),
            labelled("refused_too_large", ("reason", "too_large"), |s| s.host.refused.too_large),
            labelled("refused_unsealed", ("reason", "unsealed"), |s| s.host.refused.unsealed),
            labelled("refused_unknown_secret", ("reason", "unknown_secret"), |s| {
                s.host.refused.unknown_secret
            }),
        ],
    },
    Metric {
        name: "skipped_updates_total",
        help: "The times that updates could not be applied, for a limit or a missing earlier one.",
        carriers: BOTH,
        series: &[series("skipped", |s| s.host.skipped)],
    },
    Metric {
        name: "shared_refusals_total",
        help: "The shared writes that were refused because a clock is far ahead.",
        carriers: BOTH,
        series: &[series("shared_refusals", |s| s.host.shared_refusals)],
    },
    Metric {
        name: "storage_errors_total",
        help: "The failed attempts to write to the state file or the data directory.",
        carriers: BOTH,
        series: &[series("storage_errors", |s| s.storage_errors)],
    },
];

impl Sample {
    /// Returns the names and values of all numbers.
    pub fn counters(&self) -> Vec<(&'static str, u64)> {
        let series = self.metrics().flat_map(|metric| metric.series);
        series.map(|Series { name, read, .. }| (*name, read(self))).collect()
    }

    /// Returns all numbers in the text format of Prometheus.
    pub fn to_prometheus(&self) -> String {
        let mut text = String::new();
        // Writing to a string cannot fail.
        for Metric { name, help, series, .. } in self.metrics() {
            let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
            let _ = writeln!(text, "# HELP plasmid_{name} {help}\n# TYPE plasmid_{name} {kind}");
            for Series { label, read, .. } in *series {
                let labels =
                    label.map_or_else(String::new, |(key, it)| format!("{{{key}=\"{it}\"}}"));
                let _ = writeln!(text, "plasmid_{name}{labels} {}", read(self));
            }
        }
        text
    }

    fn metrics(&self) -> impl Iterator<Item = &'static Metric> {
        METRICS.iter().filter(|metric| metric.carriers.contains(&self.carrier))
    }
}

impl HostSample {
    /// Reads the numbers of a host.
    pub fn of(host: &Host) -> Self {
        let mut sample = HostSample {
            shared_keys: host.shared_len() as u64,
            totals: host.room_of_totals().map(|room| (room.used, room.max)),
            memory: host.memory(),
            refused: host.refused_messages(),
            skipped: host.skipped(),
            shared_refusals: host.shared_refusals(),
            ..HostSample::default()
        };
        for member in
            host.view().unsorted_participants().filter(|it| it.status() == Status::Present)
        {
            sample.members[member.member_state() as usize] += 1;
            sample.incomplete += u64::from(!member.is_complete());
            let is_own = member.id() == host.id();
            let keys = if is_own { &mut sample.own_keys } else { &mut sample.member_keys };
            *keys += member.len() as u64;
        }
        sample
    }
}
