//! The problems of a node, and its diagnostic report.

use std::fmt::Write as _;
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::{MemberState, Status};

use crate::error::Error;
use crate::node::card::Card;
use crate::node::{Node, limits};

impl Node {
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
        let set_aside = self.host.read(plasmid_core::Host::set_aside_problem).ok().flatten();
        let own = self.host.file_problem().into_iter().chain(set_aside);
        let rooms = self.host.read(plasmid_core::Host::room_of_totals).into_iter().flatten();
        own.chain(rooms.filter_map(|room| room.problem())).chain(published).chain(limits).collect()
    }

    /// Returns a message for each limit on which the live members disagree.
    #[doc(hidden)]
    pub fn limit_disagreements(&self) -> Vec<String> {
        let published = self.host.read(|host| {
            let members = host.view().participants().into_iter();
            let alive = members.filter(|one| {
                one.status() == Status::Present && one.member_state() == MemberState::Alive
            });
            let cards = alive.filter_map(|one| Some((one.id().to_vec(), Card::parse(one.card()?))));
            // A card is the text that a member gossips about itself. Only nodes list their limits.
            let known = cards.filter(|(_, card)| card.is_of_node);
            Vec::from_iter(known.map(|(id, card)| (id, card.limits)))
        });
        limits::disagreements(&published.unwrap_or_default())
    }

    /// Returns a diagnostic report as JSON: the node's id, cluster, addresses, statistics, members,
    /// current problems and recent events. Invalid UTF-8 in a name is replaced by U+FFFD.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`](crate::Host::get).
    pub fn report(&self) -> Result<String, Error> {
        let (id, cluster) =
            self.host.read(|host| (text(host.id()), text(&host.config().cluster)))?;
        let addresses = |all: &[SocketAddr]| list(all.iter().map(|at| text(at.to_string())));
        let members = self.members()?.into_iter().map(|member| {
            let id = text(&member.id);
            let state = text(member.state.name());
            let place = self.place(&member.id).unwrap_or_default();
            let [machine, zone] =
                [place.machine(), place.zone].map(|it| it.map_or("null".into(), text));
            let fields =
                [("id", id), ("state", state), ("addresses", addresses(&member.addresses))];
            object(fields.into_iter().chain([("machine", machine), ("zone", zone)]))
        });
        let events = self.events(0, Duration::ZERO).into_iter().map(|event| {
            let number = event.number.to_string();
            let at_ms = event.at.as_millis().to_string();
            object([("number", number), ("at_ms", at_ms), ("text", text(event.text))])
        });
        let counters = self.counters().into_iter().map(|(name, count)| (name, count.to_string()));
        let refused = counters
            .clone()
            .filter_map(|(name, count)| Some((name.strip_prefix("refused_")?, count)));
        Ok(object([
            ("id", id),
            ("cluster", cluster),
            ("addresses", addresses(&self.addresses())),
            ("shared_memory", self.mailbox.status(|status| status.has_ring).to_string()),
            ("stats", object(counters.chain([("refused", object(refused))]))),
            ("members", list(members)),
            ("problems", list(self.problems().into_iter().map(text))),
            ("events", list(events)),
        ]))
    }
}

fn object(fields: impl IntoIterator<Item = (&'static str, String)>) -> String {
    let fields = fields.into_iter().map(|(name, value)| format!("\"{name}\":{value}"));
    format!("{{{}}}", fields.collect::<Vec<_>>().join(","))
}

fn list(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", items.collect::<Vec<_>>().join(","))
}

/// Encodes a JSON string. It escapes all control characters, because terminals obey them.
fn text(bytes: impl AsRef<[u8]>) -> String {
    let mut json = String::from('"');
    for char in String::from_utf8_lossy(bytes.as_ref()).chars() {
        match char {
            '"' | '\\' => json.extend(['\\', char]),
            char if char.is_control() => {
                // Writing to a string cannot fail.
                let _ = write!(json, "\\u{:04x}", u32::from(char));
            }
            char => json.push(char),
        }
    }
    json.push('"');
    json
}
