//! Reads the cards of all members, and publishes the card of this node.

use std::borrow::Cow;
use std::net::SocketAddr;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use plasmid_core::{Status, View};

use crate::error::Error;
use crate::host::Host;
use crate::node::card::{Card, LostMember};
use crate::node::failure_detector::MemberInfo;
use crate::node::peers::Peers;
use crate::node::peers::scan::ScanResult;

/// Collects the failure detector's input for each member that has not left or been evicted.
pub(crate) fn member_infos(view: &View) -> Vec<MemberInfo<'_>> {
    let all = view.participants().into_iter();
    let present = all.filter(|one| one.status() == Status::Present);
    let infos = present.map(|one| MemberInfo {
        id: one.id(),
        card: Cow::Owned(Card::parse(one.card().unwrap_or_default())),
        last: (one.generation(), one.max_version()),
        silent_for: one.last_heard(),
        state: one.member_state(),
    });
    infos.collect()
}

/// The card that this node has published.
#[derive(Debug, Default)]
pub(crate) struct OwnCard {
    card: Mutex<Card>,
}

impl OwnCard {
    /// Publishes the card with these addresses and reports, if it has changed or `force` is set.
    pub(crate) fn update(
        &self,
        host: &Host,
        addresses: Vec<SocketAddr>,
        lost: Vec<LostMember>,
        force: bool,
    ) -> Result<(), Error> {
        // Bypass `Host::change`, because the event loop must not block on the disk. The next tick
        // stores the card.
        let write = |card: &[u8]| {
            host.check_open()?;
            host.lock().write(|host| host.set_card(card))
        };
        self.change(force, |card| (card.addresses, card.lost) = (addresses, lost), write)
    }

    /// Publishes that the node has stopped and may resume later.
    pub(crate) fn stop(&self, host: &Host) -> Result<(), Error> {
        self.change(
            false,
            |card| card.is_stopped = true,
            |card| host.change(|host| host.set_card(card)),
        )
    }

    pub(crate) fn addresses(&self) -> Vec<SocketAddr> {
        self.card.lock().unwrap_or_else(PoisonError::into_inner).addresses.clone()
    }

    fn change(
        &self,
        force: bool,
        change: impl FnOnce(&mut Card),
        write: impl FnOnce(&[u8]) -> Result<Result<u64, plasmid_core::Error>, Error>,
    ) -> Result<(), Error> {
        // Hold the mutex while writing: the event loop and a closing thread can both change the
        // card.
        let mut card = self.card.lock().unwrap_or_else(PoisonError::into_inner);
        let mut new = card.clone();
        change(&mut new);
        if new != *card || force {
            write(&new.encode())??;
            *card = new;
        }
        Ok(())
    }
}

/// Runs the failure detector on the cards of all members, records their new states in the host, and
/// updates this node's card.
pub(crate) fn scan_members(
    host: &Host,
    own_card: &OwnCard,
    addresses: Vec<SocketAddr>,
    peers: &mut Peers,
    now: Duration,
) -> Result<(), Error> {
    let view = host.view()?;
    let ScanResult { states, lost, must_refute } =
        peers.scan_members(member_infos(&view), view.id(), now);
    if !states.is_empty() {
        host.lock().write(|host| states.iter().for_each(|(id, state)| host.mark(id, *state)))?;
    }
    own_card.update(host, addresses, lost, must_refute)
}

#[cfg(test)]
mod tests {
    use fastrand::Rng;
    use plasmid_core::Config;

    use super::*;
    use crate::node::maintenance::ignore_nonfatal;

    #[test]
    fn a_node_that_has_left_continues_without_a_new_card() {
        let host = Host::new("a", Config::default()).expect("a host");
        host.leave().expect("an open host");
        let new = vec!["10.0.0.7:7527".parse().expect("an address")];
        let (own_card, mut peers) = (OwnCard::default(), Peers::new(Rng::with_seed(2)));
        let result = scan_members(&host, &own_card, new, &mut peers, Duration::ZERO);
        assert_eq!(result, Err(Error::Host(plasmid_core::Error::Left)));
        assert_eq!(ignore_nonfatal(result), Ok(()));
    }
}
