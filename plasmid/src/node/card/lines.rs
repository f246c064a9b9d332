//! The lines of a *card*, the text that each node publishes, from which all nodes learn who is
//! alive. A *report* says that a member does not answer. The member refutes it by raising its
//! *incarnation* number. A *tag* is a short hash that names a member or one of its incarnations.
//!
//! ```text
//! life 17                        the node begins a new incarnation to answer a report
//! timeout 30000                  its `failure_timeout` in milliseconds, if that is not the default
//! hears <Tag>*                   the members that answer its pings
//! crowd <filter> <Tag>*          likewise, if they are many
//! refused <Tag>*                 its reports, by cause. Each names an incarnation
//! closed <Tag>*
//! silent <Tag>*
//! vouches <Tag>*                 reported incarnations that have since answered its pings
//! ```

use std::fmt::Write as _;
use std::time::Duration;

use crate::node::card::crowd::Crowd;
use crate::node::card::tag::{TAG_LEN, Tag};

/// The maximum number of members that a card lists as heard. It leaves room for reports.
pub(crate) const MAX_HEARD: usize = 2_500;

/// With more heard members than this, the Bloom filter `crowd` replaces the list `hears`.
const MAX_LISTED: usize = 32;

/// Why a node reports a member, from the weakest sign to the strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    Silent,
    /// The other end has closed the last connection, as the end of a process does.
    Closed,
    /// The member has also refused a new connection, at an address at which it used to listen.
    Refused,
}

const CAUSES: [(&str, Cause); 3] =
    [("refused", Cause::Refused), ("closed", Cause::Closed), ("silent", Cause::Silent)];

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Lines {
    /// `None` unless the card is that of a node.
    pub(crate) incarnation: Option<u64>,
    pub(crate) timeout: Option<Duration>,
    /// The members that answer pings. If the card has a `crowd`, its reader fills this from that.
    pub(crate) hears: Vec<Tag>,
    pub(crate) crowd: Option<Crowd>,
    pub(crate) reports: Vec<(Cause, Tag)>,
    pub(crate) vouches: Vec<Tag>,
}

impl Lines {
    /// Shortens a long line `hears`, given the tags of `all` members.
    pub(crate) fn shorten(mut self, all: impl Iterator<Item = Tag>) -> Self {
        if self.hears.len() > MAX_LISTED {
            self.crowd = Some(Crowd::new(&std::mem::take(&mut self.hears), all));
        }
        self
    }

    /// Takes in one line, unless it is unknown or malformed.
    pub(super) fn parse(&mut self, words: &[&str]) {
        match *words {
            ["life", number] => self.incarnation = number.parse().ok(),
            ["timeout", ms] => self.timeout = ms.parse().ok().map(Duration::from_millis),
            ["hears", tags] => self.hears.extend(Tag::parse_all(tags)),
            ["crowd", filter, except] => self.crowd = Crowd::parse(filter, except),
            ["vouches", tags] => self.vouches.extend(Tag::parse_all(tags)),
            [word, tags] => {
                for (_, cause) in CAUSES.into_iter().filter(|(name, _)| *name == word) {
                    self.reports.extend(Tag::parse_all(tags).map(|tag| (cause, tag)));
                }
            }
            _ => {}
        }
    }

    /// Appends the lines to `text`. Reports beyond `max_bytes` are omitted.
    pub(super) fn encode(&self, text: &mut String, max_bytes: usize) {
        // Writing to a string cannot fail.
        if let Some(number) = self.incarnation {
            let _ = writeln!(text, "life {number}");
        }
        if let Some(timeout) = self.timeout {
            let _ = writeln!(text, "timeout {}", timeout.as_millis());
        }
        put_tags(text, "hears", self.hears.iter().copied(), max_bytes);
        if let Some(crowd) = &self.crowd {
            let _ = write!(text, "crowd {} ", crowd.encode_filter());
            let room = max_bytes.saturating_sub(text.len() + 1) / TAG_LEN;
            text.extend(crowd.except.iter().take(room).flat_map(|tag| tag.encode()).chain(['\n']));
        }
        put_tags(text, "vouches", self.vouches.iter().copied(), max_bytes);
        for (name, cause) in CAUSES {
            let tags = self.reports.iter().filter(|(it, _)| *it == cause).map(|(_, tag)| *tag);
            put_tags(text, name, tags, max_bytes);
        }
    }
}

fn put_tags(text: &mut String, name: &str, tags: impl Iterator<Item = Tag>, max_bytes: usize) {
    let room = max_bytes.saturating_sub(text.len() + name.len() + 2) / TAG_LEN;
    let tags: String = tags.take(room).flat_map(Tag::encode).collect();
    if !tags.is_empty() {
        text.extend([name, " ", &tags, "\n"]);
    }
}
