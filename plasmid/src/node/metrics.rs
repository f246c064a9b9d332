//! The numbers of a node for monitoring. One table names them for all languages and for Prometheus.

use std::fmt::Write as _;

use plasmid_core::MemberState::{Alive, Failed, Stopped, Suspect};
use plasmid_core::{RefusedMessages, Status};

use crate::node::Node;
use crate::node::stats::Stats;

/// The state of a node at one moment.
#[derive(Default)]
struct MetricsSample {
    refused: RefusedMessages,
    engine: Stats,
    is_loading: bool,
    /// The number of members of which this node lacks updates that it knows to exist.
    incomplete: u64,
    /// The number of members, indexed by their state.
    members: [u64; 4],
    own_keys: u64,
    member_keys: u64,
    shared_keys: u64,
    /// The count and the limit of totals (expiring sums), then of shares (a worker's part).
    totals: [(u64, u64); 2],
    memory: u64,
    failing_seeds: u64,
    problems: u64,
    skipped: u64,
    shared_refusals: u64,
    storage_errors: u64,
}

/// A metric of Prometheus. It is a counter if its name ends in `_total`, and otherwise a gauge.
struct Metric {
    /// The name, without `plasmid_`.
    name: &'static str,
    help: &'static str,
    series: &'static [Series],
}

struct Series {
    /// The name in [`Node::counters`].
    name: &'static str,
    label: Option<Label>,
    read: fn(&MetricsSample) -> u64,
}

/// The name and the value of the label that tells the series of a metric apart.
type Label = (&'static str, &'static str);

const fn series(name: &'static str, read: fn(&MetricsSample) -> u64) -> Series {
    Series { name, label: None, read }
}

const fn labelled(name: &'static str, label: Label, read: fn(&MetricsSample) -> u64) -> Series {
    Series { name, label: Some(label), read }
}

const METRICS: &[Metric] = &[
    Metric {
        name: "members",
        help: "The members of the cluster by state, including this node.",
        series: &[
            labelled("members_alive", ("state", "alive"), |s| s.members[Alive as usize]),
            labelled("members_suspect", ("state", "suspect"), |s| s.members[Suspect as usize]),
            labelled("members_failed", ("state", "failed"), |s| s.members[Failed as usize]),
            labelled("members_stopped", ("state", "stopped"), |s| s.members[Stopped as usize]),
        ],
    },
    Metric {
        name: "verdicts_total",
        help: "The times that this node has found a member to have failed.",
        series: &[series("verdicts", |s| s.engine.judgements.verdicts)],
    },
    Metric {
        name: "refuted_reports_total",
        help: "The reports that this node has seen their member refute, or has refuted itself.",
        series: &[series("refuted_reports", |s| s.engine.judgements.refuted)],
    },
    Metric {
        name: "loading",
        help: "1 while this node is not ready and a peer's state is on its way to it, and else 0.",
        series: &[series("loading", |s| u64::from(s.is_loading))],
    },
    Metric {
        name: "behind_seconds",
        help: "The age of the oldest change that this node may lack.",
        series: &[series("behind_seconds", |s| s.engine.behind.as_secs())],
    },
    Metric {
        name: "behind_members",
        help: "The members of which this node lacks updates that it knows to exist.",
        series: &[series("behind_members", |s| s.incomplete)],
    },
    Metric {
        name: "keys",
        help: "The keys that have a value: this node's, those of other members, and shared ones.",
        series: &[
            labelled("own_keys", ("map", "own"), |s| s.own_keys),
            labelled("member_keys", ("map", "members"), |s| s.member_keys),
            labelled("shared_keys", ("map", "shared"), |s| s.shared_keys),
        ],
    },
    Metric {
        name: "totals",
        help: "The totals that this node holds, and their shares and clears.",
        series: &[
            labelled("totals", ("kind", "totals"), |s| s.totals[0].0),
            labelled("shares", ("kind", "shares"), |s| s.totals[1].0),
        ],
    },
    Metric {
        name: "totals_limit",
        help: "The numbers at which this node refuses new totals.",
        series: &[
            labelled("max_totals", ("kind", "totals"), |s| s.totals[0].1),
            labelled("max_shares", ("kind", "shares"), |s| s.totals[1].1),
        ],
    },
    Metric {
        name: "memory_bytes",
        help: "The approximate memory of all maps and shared keys, also deleted and expired ones.",
        series: &[series("memory_bytes", |s| s.memory)],
    },
    Metric {
        name: "peers",
        help: "The peers with which this node has a working connection.",
        series: &[series("peers", |s| s.engine.peers)],
    },
    Metric {
        name: "siblings_without_ring",
        help: "The members on this machine with which this node shares no memory.",
        series: &[series("siblings_without_ring", |s| s.engine.ring.outsiders)],
    },
    Metric {
        name: "ring_misses_total",
        help: "The times that a round had to bring writes to a sibling or to this node, by reason.",
        series: &[
            labelled("ring_too_large", ("reason", "too_large"), |s| s.engine.ring.too_large),
            labelled("ring_gaps", ("reason", "gap"), |s| s.engine.ring.gaps),
        ],
    },
    Metric {
        name: "dismissed_connections_total",
        help: "The connections that this node has closed because it had too many.",
        series: &[series("dismissed_connections", |s| s.engine.dismissed)],
    },
    Metric {
        name: "failing_seeds",
        help: "The seeds that do not resolve, do not answer, or close the connection.",
        series: &[series("failing_seeds", |s| s.failing_seeds)],
    },
    Metric {
        name: "problems",
        help: "The current problems, which the node's report describes.",
        series: &[series("problems", |s| s.problems)],
    },
    Metric {
        name: "rounds_total",
        help: "The complete rounds.",
        series: &[series("rounds", |s| s.engine.rounds)],
    },
    Metric {
        name: "received_bytes_total",
        help: "The bytes that the node has received.",
        series: &[series("bytes_in", |s| s.engine.bytes_in)],
    },
    Metric {
        name: "sent_bytes_total",
        help: "The bytes that the node has sent.",
        series: &[series("bytes_out", |s| s.engine.bytes_out)],
    },
    Metric {
        name: "refused_messages_total",
        help: "The messages that the node has refused, by reason.",
        series: &[
            labelled("refused_malformed", ("reason", "malformed"), |s| s.refused.malformed),
            labelled("refused_foreign", ("reason", "foreign"), |s| s.refused.foreign),
            labelled("refused_too_large", ("reason", "too_large"), |s| s.refused.too_large),
            labelled("refused_unsealed", ("reason", "unsealed"), |s| s.refused.unsealed),
            labelled("refused_unknown_secret", ("reason", "unknown_secret"), |s| {
                s.refused.unknown_secret
            }),
        ],
    },
    Metric {
        name: "skipped_updates_total",
        help: "The times that updates could not be applied, for a limit or a missing earlier one.",
        series: &[series("skipped", |s| s.skipped)],
    },
    Metric {
        name: "shared_refusals_total",
        help: "The shared writes that were refused because a clock is far ahead.",
        series: &[series("shared_refusals", |s| s.shared_refusals)],
    },
    Metric {
        name: "storage_errors_total",
        help: "The failed attempts to write to the state file or the data directory.",
        series: &[series("storage_errors", |s| s.storage_errors)],
    },
];

impl Node {
    /// Returns the names and values of all numbers for monitoring, such as `members_alive` and
    /// `bytes_in`. These are the `stats()` of the other languages. Later versions can add names.
    pub fn counters(&self) -> Vec<(&'static str, u64)> {
        let sample = self.sample();
        let series = METRICS.iter().flat_map(|metric| metric.series);
        series.map(|Series { name, read, .. }| (*name, read(&sample))).collect()
    }

    /// Returns the [`counters`](Node::counters) in the text format of Prometheus. Serve it with the
    /// content type `text/plain; version=0.0.4`.
    pub fn metrics(&self) -> String {
        let sample = self.sample();
        let mut text = String::new();
        // Writing to a string cannot fail.
        for Metric { name, help, series } in METRICS {
            let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
            let _ = writeln!(text, "# HELP plasmid_{name} {help}\n# TYPE plasmid_{name} {kind}");
            for Series { label, read, .. } in *series {
                let labels =
                    label.map_or_else(String::new, |(key, it)| format!("{{{key}=\"{it}\"}}"));
                let _ = writeln!(text, "plasmid_{name}{labels} {}", read(&sample));
            }
        }
        text
    }

    fn sample(&self) -> MetricsSample {
        if self.is_forked() {
            return MetricsSample::default();
        }
        MetricsSample {
            engine: self.mailbox.stats(),
            is_loading: self.mailbox.status(|status| status.progress.is_loading),
            failing_seeds: self.mailbox.status(|status| status.problems.seeds.len() as u64),
            problems: self.problems().len() as u64,
            storage_errors: self.host.node_parts().storage_errors(),
            ..self.host.read(sample_host).unwrap_or_default()
        }
    }
}

fn sample_host(host: &plasmid_core::Host) -> MetricsSample {
    let mut sample = MetricsSample {
        shared_keys: host.view().shared_len() as u64,
        totals: host.room_of_totals().map(|room| (room.used, room.max)),
        memory: host.memory(),
        refused: host.refused_messages(),
        skipped: host.skipped(),
        shared_refusals: host.shared_refusals(),
        ..MetricsSample::default()
    };
    for member in host.view().participants().iter().filter(|one| one.status() == Status::Present) {
        sample.members[member.member_state() as usize] += 1;
        sample.incomplete += u64::from(!member.is_complete());
        let is_own = member.id() == host.id();
        let keys = if is_own { &mut sample.own_keys } else { &mut sample.member_keys };
        *keys += member.len() as u64;
    }
    sample
}
