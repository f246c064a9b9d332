//! The problems of a node, and its diagnostic report.

use std::time::Duration;

use plasmid_core::{MemberState, Status};
use serde_json::{Value, json};

use crate::error::Error;
use crate::node::card::Card;
use crate::node::{Node, limits};

impl Node {
    /// Returns a message for each current problem: a seed that fails, a file that cannot be
    /// written, or a mismatch of the cluster name, the secrets or the limits.
    pub fn problems(&self) -> Vec<String> {
        if self.is_forked() {
            return Vec::new();
        }
        let limits = self.limit_disagreements();
        self.host.file_problem().into_iter().chain(self.control.problems()).chain(limits).collect()
    }

    /// Returns a message for each limit on which the live members disagree.
    #[doc(hidden)]
    pub fn limit_disagreements(&self) -> Vec<String> {
        limits::disagreements(&self.published_limits().unwrap_or_default())
    }

    /// Returns the id and the changed limits of each live member that publishes them.
    fn published_limits(&self) -> Result<Vec<limits::Published>, Error> {
        self.host.read(|host| {
            let members = host.view().participants().into_iter();
            let alive = members.filter(|one| {
                one.status() == Status::Present && one.member_state() == MemberState::Alive
            });
            let cards = alive.filter_map(|one| Some((one.id().to_vec(), Card::parse(one.card()?))));
            // The nodes of release 737c5e8 have no pushes, and do not publish their limits.
            let known = cards.filter(|(_, card)| card.accepts_pushes);
            known.map(|(id, card)| (id, card.limits)).collect()
        })
    }

    /// Returns a diagnostic report as JSON: the node's id, cluster, addresses, statistics, members,
    /// current problems and recent events. Invalid UTF-8 in a name is replaced by U+FFFD.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`](crate::Host::get).
    pub fn report(&self) -> Result<String, Error> {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let (id, cluster) =
            self.host.read(|host| (text(host.id()), text(&host.config().cluster)))?;
        let members = self.members()?.into_iter().map(|member| {
            let (id, state) = (text(&member.id), member.state.name());
            json!({ "id": id, "state": state, "addresses": member.addresses })
        });
        let events = self.events(0, Duration::ZERO).into_iter().map(|event| {
            let at_ms = event.at.as_millis() as u64;
            json!({ "number": event.number, "at_ms": at_ms, "text": event.text })
        });
        let counters = self.counters();
        let refused = counters
            .iter()
            .filter_map(|(name, count)| Some((name.strip_prefix("refused_")?, json!(count))));
        let refused: Value = refused.collect();
        let stats = counters.iter().map(|(name, count)| (*name, json!(count)));
        let stats = stats.chain([("refused", refused)]).collect();
        Ok(in_order([
            ("id", id.into()),
            ("cluster", cluster.into()),
            ("addresses", json!(self.addresses())),
            ("stats", stats),
            ("members", members.collect()),
            ("problems", self.problems().into()),
            ("events", events.collect()),
        ]))
    }
}

/// Encodes an object with its fields in the given order. A [`Value`] would sort them.
fn in_order(fields: impl IntoIterator<Item = (&'static str, Value)>) -> String {
    let fields = fields.into_iter().map(|(name, value)| format!("\"{name}\":{value}"));
    let text = format!("{{{}}}", fields.collect::<Vec<_>>().join(","));
    // JSON allows the control characters from U+007F on, but terminals obey some of them.
    let escape = |letter: char| match letter.is_control() {
        true => format!("\\u{:04x}", u32::from(letter)),
        false => letter.to_string(),
    };
    text.chars().map(escape).collect()
}
