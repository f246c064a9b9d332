//! All warnings of hosts, gossipers and nodes, and their wording.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::fmt;

use crate::error::{Error, Limit};
use crate::shared::refusal::Refusal;

/// A problem that the program should know of. Its text names the cause and the remedy.
///
/// A `count` is the number of cases since the last such warning, and the other fields describe the
/// last case. A `location` is "on this machine", or "at" and an address.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(missing_docs, reason = "the text of each variant explains its fields")]
pub enum Warning {
    // Of every host.
    /// Another process uses this host's id.
    DuplicateId,
    /// This host or a peer has refused a shared write whose time is too far ahead.
    FutureWrite(Refusal),
    /// The program has made shared writes before the first tick.
    UntimedWrites { count: u64 },
    /// Writes of this host have lost to writes from a clock that is ahead.
    OverruledWrites { count: u64, key: Vec<u8>, winner: Vec<u8>, ahead_ms: u64 },
    /// Sets or deletes were ignored, because their keys hold totals.
    KeysOfTotals { count: u64, key: Vec<u8> },
    /// The host ignores all peers, because its clock shows a time long before its own start.
    ClockFarBehind,
    /// The host ignores a peer whose generation is too far ahead. `year` is by the host's clock.
    PeerFarAhead { year: u64 },
    /// A request lacked padding, so any answer would have exceeded the limit on amplification.
    UnpaddedRequest,
    /// The directory of the state file has moved.
    MovedFile { path: String },

    // Of gossipers and nodes.
    /// An update of a shared key, or of the member with this id, has exceeded a limit of this host.
    Excess { limit: Limit, id: Vec<u8>, is_shared: bool },

    // Of gossipers.
    /// A datagram from the address `sender` was invalid.
    DroppedDatagram { sender: Vec<u8>, error: Error },
    /// The changes of a source have waited too long for the link to a receiver. Each pair has these
    /// two ids.
    SlowLinks(Vec<(Vec<u8>, Vec<u8>)>),
    /// A seed does not answer.
    SilentSeed { address: Vec<u8> },
    /// The gossiper has been loading or searching for too long.
    NotReady,
    /// All other members have failed.
    Alone,
    /// This host has founded a cluster, but the ready host at this address has started before it.
    OlderCluster { address: Vec<u8> },
    /// The address that a live member has published leads to another host.
    WrongHost { id: Vec<u8>, address: Vec<u8> },
    /// The host at this address answers pings, but no rounds.
    OnlySmallDatagrams { address: Vec<u8> },
    /// Another process with this host's id has sent a datagram from this address.
    DuplicateIdAt { id: Vec<u8>, address: Vec<u8> },
    /// Another gossiper of this host has published this address.
    SecondGossiper { address: Vec<u8> },
    /// No message fits into the budget.
    CannotSend(Error),
    /// The host refuses the gossiper's card.
    CannotPublish(Error),
    /// The host's file has failed.
    CannotSave { reason: String },

    // Of nodes.
    /// In all, `count` keys are too far ahead of the host's clock.
    KeysAhead { count: u64 },
    /// In all, the host hides `count` old values that the cluster has deleted or replaced.
    SetAside { count: u64, key: Vec<u8> },
    /// Another process uses the id that the program has chosen for this node.
    DuplicateNodeId { id: Vec<u8>, location: Option<String> },
    /// The node has changed its default id, because another node has it too.
    Renamed { old: Vec<u8>, new: Vec<u8> },
    /// A node of another cluster has connected.
    ForeignCaller { location: String },
    /// A node without a secret has connected.
    UnsealedCaller { location: String },
    /// A node with an unknown secret has connected.
    CallerWithUnknownSecret { location: String },
    /// The node has had to send a peer away.
    TooManyConnections { max: usize },
    /// The node's last peer has sent it away.
    Dismissed { address: String },
    /// The nodes of this machine name different zones. Each zone comes with the id of a node.
    DifferentZones(Vec<(String, Vec<u8>)>),
    /// These members have failed, although connections with them open.
    Stalled { ids: Vec<Vec<u8>> },
    /// The changes of a peer have waited for their link for too long.
    SlowLink { peer: Vec<u8> },

    /// A problem with something that the core does not know, such as an option or a directory. The
    /// code that finds it has worded it.
    Other { subject: String, text: String },
}

impl Warning {
    /// The program gets at most one warning about each subject a minute.
    pub fn subject(&self) -> &str {
        match self {
            Warning::DuplicateId
            | Warning::DuplicateIdAt { .. }
            | Warning::DuplicateNodeId { .. } => "duplicate id",
            Warning::FutureWrite(_) => "future write",
            Warning::UntimedWrites { .. } => "untimed writes",
            Warning::OverruledWrites { .. } => "overruled writes",
            Warning::KeysOfTotals { .. } => "keys of totals",
            Warning::ClockFarBehind | Warning::PeerFarAhead { .. } => "clock",
            Warning::UnpaddedRequest => "padding",
            Warning::MovedFile { .. } => "moved file",
            Warning::Excess { limit, .. } => limit.name(),
            // Noise from the network must not hide a member with a wrong secret.
            Warning::DroppedDatagram { error, .. } => match error {
                Error::Foreign => "datagram of another cluster",
                Error::Unsealed => "datagram without a secret",
                Error::UnknownSecret => "datagram with another secret",
                _ => "datagram",
            },
            Warning::SilentSeed { .. } => "seed",
            Warning::NotReady => "unready",
            Warning::Alone => "alone",
            Warning::OlderCluster { .. } => "founder",
            Warning::WrongHost { .. } => "address",
            Warning::OnlySmallDatagrams { .. } => "mtu",
            Warning::SecondGossiper { .. } => "gossipers",
            Warning::CannotSend(_) => "budget",
            Warning::CannotPublish(_) => "card",
            Warning::CannotSave { .. } => "file",
            Warning::KeysAhead { .. } => "keys ahead",
            Warning::SetAside { .. } => "set aside",
            Warning::Renamed { .. } => "renamed",
            Warning::ForeignCaller { .. } => "caller of another cluster",
            Warning::UnsealedCaller { .. } => "caller without a secret",
            Warning::CallerWithUnknownSecret { .. } => "caller with another secret",
            Warning::TooManyConnections { .. } => "full",
            Warning::Dismissed { .. } => "dismissed",
            Warning::DifferentZones(_) => "zone",
            Warning::Stalled { .. } => "stalled",
            Warning::SlowLink { .. } | Warning::SlowLinks(_) => "slow link",
            Warning::Other { subject, .. } => subject,
        }
    }

    /// The address from which the datagram has come that this is about, if any.
    pub(crate) fn sender(&self) -> Option<&[u8]> {
        if let Warning::DroppedDatagram { sender, .. } = self { Some(sender) } else { None }
    }

    /// Whether a gossiper lists this as a problem for a while. Such an *incident* shows a fault
    /// that lasts, although no state of the gossiper shows whether it still does.
    pub(crate) const fn is_incident(&self) -> bool {
        matches!(
            self,
            Warning::DroppedDatagram {
                error: Error::Foreign | Error::Unsealed | Error::UnknownSecret,
                ..
            } | Warning::DuplicateId
                | Warning::DuplicateIdAt { .. }
                | Warning::ClockFarBehind
                | Warning::PeerFarAhead { .. }
                | Warning::UnpaddedRequest
                | Warning::Excess { .. }
                | Warning::WrongHost { .. }
                | Warning::OnlySmallDatagrams { .. }
                | Warning::SecondGossiper { .. }
                | Warning::CannotSend(_)
                | Warning::CannotPublish(_)
        )
    }
}

impl From<String> for Warning {
    /// Makes a text its own subject, so that only the same text counts as a repetition.
    fn from(text: String) -> Self {
        Warning::Other { subject: text.clone(), text }
    }
}

impl fmt::Display for Warning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Warning::DuplicateId => {
                f.write_str("another process uses the id of this host: give each its own id")
            }
            Warning::FutureWrite(refusal) => refusal.fmt(f),
            Warning::UntimedWrites { count } => {
                let writes = match count {
                    1 => "a shared write".into(),
                    _ => format!("{count} shared writes"),
                };
                write!(
                    f,
                    "this host has made {writes} before its first tick. Such a write has no right \
                     time: it can lose to older writes, and its TTL can end at once. Call `tick`, \
                     then write again"
                )
            }
            Warning::OverruledWrites { count, key, winner, ahead_ms } => write!(
                f,
                "this host's write of the shared key {} has lost to a write of {} whose time is {} \
                 s ahead of this machine's clock. Check both clocks. Then write the key again: a \
                 write wins over the value that its host holds. A new node holds it after \
                 `wait_joined`",
                key_and_more(key, *count),
                winner.escape_ascii(),
                ahead_ms / 1000
            ),
            Warning::KeysOfTotals { count, key } => write!(
                f,
                "the shared key {} stays in the cluster as it is, because it holds totals. To end \
                 totals, call their `clear` or `clear_all`",
                key_and_more(key, *count)
            ),
            Warning::ClockFarBehind => f.write_str(
                "this host learns nothing from its peers, because its clock is far behind: `tick` \
                 needs the time since 1970, and a number must be in milliseconds",
            ),
            Warning::PeerFarAhead { year } => write!(
                f,
                "this host learns nothing from a peer that has started far ahead of this host's \
                 clock, which shows the year {year}. Correct the clock that is wrong"
            ),
            Warning::UnpaddedRequest => f.write_str(
                "this host does not answer a peer whose requests are not padded: give all hosts \
                 the same `pad_datagrams`",
            ),
            Warning::MovedFile { path } => write!(
                f,
                "the directory of the state file '{path}' has moved. This host still writes to the \
                 moved file: move it back, or give the next host the new path"
            ),
            Warning::Excess { limit, id, is_shared } => write!(
                f,
                "this host lacks {} '{}', because of its limit {}: raise that limit, and give all \
                 hosts the same limits",
                if *is_shared { "the shared key" } else { "keys of the member" },
                id.escape_ascii(),
                limit.name()
            ),
            Warning::DroppedDatagram { sender, error } => write!(
                f,
                "the gossiper has dropped a datagram from '{}': {error}",
                sender.escape_ascii()
            ),
            Warning::SlowLinks(links) => write!(
                f,
                "a link is too slow for the changes ({}), so its receiver falls behind: write \
                 less, or use a faster link",
                list_links(links)
            ),
            Warning::SilentSeed { address } => write!(
                f,
                "the seed '{}' does not answer: check that a gossiper runs there, and that both \
                 hosts have the same cluster name and the same secrets. Also check that the \
                 network carries datagrams as large as the `budget`",
                address.escape_ascii()
            ),
            Warning::NotReady => f.write_str(
                "the gossiper is still not ready, so its host may lack members or keys: check that \
                 a seed leads to a ready member, and that this host's limits and its link have \
                 room for all that the members write",
            ),
            Warning::Alone => f.write_str(
                "all other members have failed, so this host may be cut off from its cluster: \
                 check its network and its firewall, in both directions",
            ),
            Warning::OlderCluster { address } => write!(
                f,
                "this host has founded a cluster, but has now met an older one at '{}', so it was \
                 ready too early, and its shared writes may have replaced older values: give it a \
                 state file, or a second seed",
                address.escape_ascii()
            ),
            Warning::WrongHost { id, address } => write!(
                f,
                "the member '{}' has the address '{}', but that leads to another host: give each \
                 gossiper an `address` at which the others reach it alone",
                id.escape_ascii(),
                address.escape_ascii()
            ),
            Warning::OnlySmallDatagrams { address } => write!(
                f,
                "the peer at '{}' answers pings, but no updates get through: probably the network \
                 drops large packets, so check the MTU on both machines, or lower the `budget` of \
                 all gossipers",
                address.escape_ascii()
            ),
            Warning::DuplicateIdAt { id, address } => write!(
                f,
                "another process at '{}' uses this host's id '{}': give each its own id",
                address.escape_ascii(),
                id.escape_ascii()
            ),
            Warning::SecondGossiper { address } => write!(
                f,
                "this host has a second gossiper at '{}', but it can publish only one address: \
                 give each gossiper a host of its own",
                address.escape_ascii()
            ),
            Warning::CannotSend(error) => {
                write!(f, "the gossiper cannot send, so raise its `budget`: {error}")
            }
            Warning::CannotPublish(error) => write!(
                f,
                "the gossiper cannot publish its address and its signs of life, so the other \
                 members may miss this host: {error}"
            ),
            Warning::CannotSave { reason } => {
                write!(f, "the gossiper cannot save its host: {reason}")
            }
            Warning::KeysAhead { count } => write!(
                f,
                "{count} shared keys were written far ahead of this machine's clock, so this node \
                 keeps them but does not send them. If the clock is behind, correct it. If it was \
                 ahead and is right now, write the keys again"
            ),
            Warning::SetAside { count, key } => write!(
                f,
                "{} {} set aside: this host had an old value, which the cluster has deleted or \
                 replaced meanwhile. Run `plasmid inspect FILE --set-aside --export` on its file \
                 or snapshot to get the values. Delete a key to drop it, or set it again",
                keys_such_as(key, *count),
                if *count == 1 { "is" } else { "are" }
            ),
            Warning::DuplicateNodeId { id, location } => {
                f.write_str("another process")?;
                if let Some(location) = location {
                    write!(f, " {location}")?;
                }
                write!(f, " has the id {}, too: give each node an id of its own", id.escape_ascii())
            }
            Warning::Renamed { old, new } => write!(
                f,
                "another node has the id {}: this one is {} from now on",
                old.escape_ascii(),
                new.escape_ascii()
            ),
            Warning::ForeignCaller { location } => write!(
                f,
                "a node {location} connected, but it belongs to another cluster: if it should \
                 join, give it the cluster name of this node"
            ),
            Warning::UnsealedCaller { location } => write!(
                f,
                "a node {location} connected, but it has no secret: if it should join, give it the \
                 secret of this node"
            ),
            Warning::CallerWithUnknownSecret { location } => write!(
                f,
                "a node {location} connected, but with a secret that this node does not have: if \
                 it should join, give both the same secret"
            ),
            Warning::TooManyConnections { max } => write!(
                f,
                "too many connections: this node accepts {max}, so raise its limit of open files, \
                 or add a node that listens"
            ),
            Warning::Dismissed { address } => write!(
                f,
                "{address} has too many connections: raise its limit of open files, or add a node \
                 that listens"
            ),
            Warning::DifferentZones(zones) => write!(
                f,
                "the nodes of this machine name different zones ({}): give all the same one",
                list_zones(zones)
            ),
            Warning::Stalled { ids } => write!(
                f,
                "connections with {} open, but then carry nothing: either the process is frozen, \
                 or the network drops large packets, so check the MTU on both machines",
                list_ids(ids)
            ),
            Warning::SlowLink { peer } => write!(
                f,
                "the link from '{}' is too slow for the changes, so this node falls behind: write \
                 less, or use a faster link. If several machines are behind that link, give them a \
                 zone of their own, so that each change crosses it once",
                peer.escape_ascii()
            ),
            Warning::Other { text, .. } => f.write_str(text),
        }
    }
}

/// The maximum number of members that a text names.
const MAX_NAMES: usize = 3;

fn key_and_more(key: &[u8], count: u64) -> String {
    let key = key.escape_ascii();
    if count > 1 { format!("'{key}' (and {} more)", count - 1) } else { format!("'{key}'") }
}

fn keys_such_as(key: &[u8], count: u64) -> String {
    let key = key.escape_ascii();
    match count {
        1 => format!("1 shared key, '{key}',"),
        _ => format!("{count} shared keys, such as '{key}',"),
    }
}

fn list_zones(zones: &[(String, Vec<u8>)]) -> String {
    let mut names = Vec::new();
    for (zone, id) in zones.iter().take(MAX_NAMES) {
        names.push(format!("'{}' has {zone}", id.escape_ascii()));
    }
    names.join(", ")
}

fn list_links(links: &[(Vec<u8>, Vec<u8>)]) -> String {
    let mut names = Vec::new();
    for (from, to) in links.iter().take(MAX_NAMES) {
        names.push(format!("from '{}' to '{}'", from.escape_ascii(), to.escape_ascii()));
    }
    if links.len() > MAX_NAMES {
        names.push(format!("and {} more", links.len() - MAX_NAMES));
    }
    names.join(", ")
}

fn list_ids(ids: &[Vec<u8>]) -> String {
    let mut names = Vec::new();
    for id in ids.iter().take(MAX_NAMES) {
        names.push(format!("'{}'", id.escape_ascii()));
    }
    if ids.len() > MAX_NAMES {
        names.push(format!("{} more", ids.len() - MAX_NAMES));
    }
    names.join(", ")
}
