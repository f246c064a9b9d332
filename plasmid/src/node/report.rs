//! The numbers, the problems and the diagnostic report of a node.

use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::Participant;
use plasmid_core::internal::{Carrier, HostSample, Sample, limit_disagreements};

use crate::error::Error;
use crate::node::Node;
use crate::node::card::Card;
use crate::report::{self, Report, list, millis, or_null, text};

impl Node {
    /// Returns the names and values of all numbers for monitoring, such as `members_alive` and
    /// `bytes_in`. These are the `stats()` of the other languages. Later versions can add names.
    pub fn counters(&self) -> Vec<(&'static str, u64)> {
        self.sample().counters()
    }

    /// Returns the [`counters`](Node::counters) in the text format of Prometheus. Serve it with the
    /// content type `text/plain; version=0.0.4`.
    pub fn metrics(&self) -> String {
        self.sample().to_prometheus()
    }

    /// Returns a message for each current problem: a seed that fails, a file that cannot be
    /// written, old shared values that are hidden because the cluster has deleted or replaced them,
    /// totals (expiring counters) near their limit, or a mismatch of the cluster name, the secrets
    /// or the limits.
    pub fn problems(&self) -> Vec<String> {
        if self.is_forked() {
            return Vec::new();
        }
        let limits = self.limit_disagreements();
        let published = self.mailbox.status(|status| status.problems.list());
        let of_state = self.host.read(plasmid_core::Host::problems).unwrap_or_default();
        let own = self.host.file_problem().into_iter().chain(of_state);
        own.chain(published).chain(limits).collect()
    }

    /// Returns a message for each limit on which the live members disagree.
    #[doc(hidden)]
    pub fn limit_disagreements(&self) -> Vec<String> {
        // A card is the text that a member gossips about itself.
        let is_node = |it: &Participant<'_>| it.card().is_some_and(|it| Card::parse(it).is_of_node);
        self.host.read(|host| limit_disagreements(host.view(), is_node)).unwrap_or_default()
    }

    /// Returns a diagnostic report as JSON: the node's id, cluster, addresses, statistics, members,
    /// current problems and recent events. Invalid UTF-8 in a name is replaced by U+FFFD.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`](crate::Host::get).
    pub fn report(&self) -> Result<String, Error> {
        let addresses = |all: &[SocketAddr]| list(all.iter().map(|at| text(at.to_string())));
        let members = self.members()?.into_iter().map(|member| {
            let place = self.place(&member.id).unwrap_or_default();
            let own_fields = [
                ("addresses", addresses(&member.addresses)),
                ("machine", or_null(place.machine().map(text))),
                ("zone", or_null(place.zone.map(text))),
            ];
            report::member(&member.id, member.state, member.version.as_deref(), own_fields)
        });
        let events = self.events(0, Duration::ZERO).into_iter().map(|event| {
            let number = event.number.to_string();
            vec![("number", number), ("at_ms", millis(event.at)), ("text", text(event.text))]
        });
        let report = Report {
            own_fields: vec![
                ("addresses", addresses(&self.addresses())),
                ("shared_memory", self.mailbox.status(|status| status.has_ring).to_string()),
            ],
            counters: self.counters(),
            members: members.collect(),
            problems: self.problems(),
            events: events.collect(),
        };
        report.into_json(&self.host)
    }

    fn sample(&self) -> Sample {
        if self.is_forked() {
            return Sample::default();
        }
        let stats = self.mailbox.stats();
        Sample {
            carrier: Carrier::Node,
            host: self.host.read(HostSample::of).unwrap_or_default(),
            verdicts: stats.judgements.verdicts,
            refuted_reports: stats.judgements.refuted,
            is_loading: self.mailbox.status(|status| status.progress.is_loading),
            behind_seconds: stats.behind.as_secs(),
            failing_seeds: self.mailbox.status(|status| status.problems.seeds.len() as u64),
            problems: self.problems().len() as u64,
            rounds: stats.rounds,
            bytes_in: stats.bytes_in,
            bytes_out: stats.bytes_out,
            storage_errors: self.host.node_parts().storage_errors(),
            peers: stats.peers,
            siblings_without_ring: stats.ring.outsiders,
            ring_too_large: stats.ring.too_large,
            ring_gaps: stats.ring.gaps,
            dismissed_connections: stats.dismissed,
            ..Sample::default()
        }
    }
}
