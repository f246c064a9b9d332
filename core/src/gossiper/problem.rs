//! What keeps a gossiper from its job, and the warnings that name the cause and the remedy.

use alloc::format;
use alloc::string::ToString;

use crate::error::Error;
use crate::host::Host;

pub(super) enum Problem<'a> {
    SilentSeed(&'a [u8]),
    NotReady,
    /// All other members have failed.
    Alone,
    /// This host has founded a cluster, but the ready host at this address has started before it.
    OlderCluster(&'a [u8]),
    /// The address that a live member has published leads to another host.
    WrongHost {
        id: &'a [u8],
        address: &'a [u8],
    },
    /// The host at this address answers pings, but no rounds.
    OnlySmallDatagrams(&'a [u8]),
    /// Another process with this host's id has sent a datagram from this address.
    Twin(&'a [u8]),
    /// Another gossiper of this host has published this address.
    SecondGossiper(&'a [u8]),
    CannotSend(Error),
    CannotPublish(Error),
}

impl Problem<'_> {
    pub(super) fn report(self, host: &mut Host) {
        let (kind, text) = match self {
            Problem::SilentSeed(address) => (
                "seed",
                format!(
                    "the seed '{}' does not answer: check that a gossiper runs there, and that \
                     both hosts have the same cluster name and the same secrets. Also check that \
                     the network carries datagrams as large as the `budget`",
                    address.escape_ascii()
                ),
            ),
            Problem::NotReady => (
                "unready",
                "the gossiper is still not ready, so its host may lack members or keys: check that \
                 a seed leads to a ready member, and that this host's limits and its link have \
                 room for all that the members write"
                    .to_string(),
            ),
            Problem::Alone => (
                "alone",
                "all other members have failed, so this host may be cut off from its cluster: \
                 check its network and its firewall, in both directions"
                    .to_string(),
            ),
            Problem::OlderCluster(address) => (
                "founder",
                format!(
                    "this host has founded a cluster, but has now met an older one at '{}', so it \
                     was ready too early, and its shared writes may have replaced older values: \
                     give it a state file, or a second seed",
                    address.escape_ascii()
                ),
            ),
            Problem::WrongHost { id, address } => (
                "address",
                format!(
                    "the member '{}' has the address '{}', but that leads to another host: give \
                     each gossiper an `address` at which the others reach it alone",
                    id.escape_ascii(),
                    address.escape_ascii()
                ),
            ),
            Problem::OnlySmallDatagrams(address) => (
                "mtu",
                format!(
                    "the peer at '{}' answers pings, but no updates get through: probably the \
                     network drops large packets, so check the MTU on both machines, or lower the \
                     `budget` of all gossipers",
                    address.escape_ascii()
                ),
            ),
            Problem::Twin(address) => (
                "twin",
                format!(
                    "another process at '{}' uses this host's id '{}': give each its own id",
                    address.escape_ascii(),
                    host.id().escape_ascii()
                ),
            ),
            Problem::SecondGossiper(address) => (
                "gossipers",
                format!(
                    "this host has a second gossiper at '{}', but it can publish only one \
                     address: give each gossiper a host of its own",
                    address.escape_ascii()
                ),
            ),
            Problem::CannotSend(error) => {
                ("budget", format!("the gossiper cannot send, so raise its `budget`: {error}"))
            }
            Problem::CannotPublish(error) => (
                "card",
                format!(
                    "the gossiper cannot publish its address and its signs of life, so the other \
                     members may miss this host: {error}"
                ),
            ),
        };
        host.warn(kind, text);
    }
}

/// Warns if the last message had an update beyond a limit, or has told of a write from the future.
/// `refusals` is the count of such writes before that message. Returns whether there was either.
pub(super) fn report_refused_updates(host: &mut Host, refusals: u64) -> bool {
    let excess = host.reconciler.take_excess();
    if let Some(excess) = &excess {
        host.warn(excess.limit.name(), excess.to_string());
    }
    if host.shared_refusals() > refusals
        && let Some(refusal) = host.last_shared_refusal()
    {
        host.warn("refusal", refusal.to_string());
    }
    excess.is_some() || host.shared_refusals() > refusals
}
