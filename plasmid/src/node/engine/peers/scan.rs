//! The member scan, which updates the address book and the failure detector from all cards.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::card::LostMember;
use crate::node::engine::address_book::Contact;
use crate::node::engine::failure_detector::{
    MemberInfo, count_witnesses, has_early_report, member_states,
};
use crate::node::engine::overlay::Overlay;
use crate::node::engine::peers::{Peers, TARGET_CONNECTIONS};

/// The maximum interval between two scans of the members' cards.
const SCAN_INTERVAL: Duration = Duration::from_secs(5);

/// The base delay between a change and the next scan, so that one scan covers a burst of changes.
/// The delay grows with the number of members, as does the cost of a scan.
const SCAN_DELAY: Duration = Duration::from_millis(20);
const SCAN_DELAY_PER_MEMBER: Duration = Duration::from_micros(100);

/// The result of scanning the cards of all members.
#[derive(Debug, Default)]
pub(crate) struct ScanResult {
    /// The members whose state has changed, and their new states.
    pub(crate) states: Vec<(Vec<u8>, MemberState)>,
    /// The unreachable members to report on this node's card.
    pub(crate) lost: Vec<LostMember>,
    /// Whether a peer reports this node as lost. Republishing its card refutes the report.
    pub(crate) must_refute: bool,
    /// Whether the layout of the pushes has changed.
    pub(crate) has_new_overlay: bool,
}

impl Peers {
    /// The time at which [`scan_members`](Peers::scan_members) is next due.
    pub(crate) fn scan_at(&self) -> Duration {
        self.detector.next_at().map_or(self.scan_at, |at| at.min(self.scan_at))
    }

    /// Schedules a scan soon, after the host's state or this node's addresses have changed. Returns
    /// whether that is earlier than planned.
    pub(crate) fn schedule_scan(&mut self, now: Duration) -> bool {
        let pause = SCAN_DELAY + SCAN_DELAY_PER_MEMBER * self.book.members().len() as u32;
        let is_earlier = now + pause < self.scan_at;
        self.scan_at = self.scan_at.min(now + pause);
        is_earlier
    }

    /// Whether a report on some card concerns an update that this host does not have yet. The
    /// report counts once that update arrives.
    pub(crate) const fn awaits_updates(&self) -> bool {
        self.awaits_updates
    }

    /// Records that the process has resumed from a pause. The silence of members counts from now.
    pub(crate) const fn on_resumed(&mut self, now: Duration) {
        self.awake_since = now;
    }

    /// Updates the address book and the failure detector from `members`. `own` is this node's id.
    pub(crate) fn scan_members(
        &mut self,
        mut members: Vec<MemberInfo<'_>>,
        own: &[u8],
        now: Duration,
    ) -> ScanResult {
        self.scan_at = now + SCAN_INTERVAL;
        self.measure_silence(&mut members, now);
        self.set_members(members.iter().filter(|member| member.id != own));
        let witnesses = count_witnesses(&members);
        let (lost, to_probe) = self.detector.update(&members, &witnesses, now);
        to_probe.iter().for_each(|id| self.probe(id));
        if lost != self.lost {
            // Scan again soon, to count the new reports on this node's own card.
            self.lost.clone_from(&lost);
            self.schedule_scan(now);
        }
        self.awaits_updates = has_early_report(&members);
        let states = member_states(&members, &witnesses, own, self.detector.is_cut_off());
        let overlay = Overlay::new(&members, &states, own);
        let has_new_overlay = overlay != self.overlay;
        if has_new_overlay {
            self.overlay = overlay;
            self.reconsider();
        }
        let states = members.iter().zip(states);
        let new = states.filter(|(member, state)| member.id != own && member.state != *state);
        let states: Vec<_> = new.map(|(member, state)| (member.id.to_vec(), state)).collect();
        for (id, _) in states.iter().filter(|(_, state)| *state == MemberState::Suspect) {
            self.probe(id);
        }
        ScanResult { states, lost, must_refute: witnesses.contains_key(own), has_new_overlay }
    }

    /// Sets each member's `silent_for`, capped at the time since this process last resumed.
    ///
    /// A member may have no last-heard time, for example if it exited before the whole cluster was
    /// restarted. Its silence then counts from when this node first saw it.
    fn measure_silence(&mut self, members: &mut [MemberInfo<'_>], now: Duration) {
        let mut unheard = BTreeMap::new();
        for member in members.iter_mut() {
            let silence = member.silent_for.unwrap_or_else(|| {
                let since = self.unheard.remove(member.id).unwrap_or(now);
                unheard.insert(member.id.to_vec(), since);
                now - since
            });
            member.silent_for = Some(silence.min(now.saturating_sub(self.awake_since)));
        }
        self.unheard = unheard;
    }

    fn set_members<'a>(&mut self, members: impl Iterator<Item = &'a MemberInfo<'a>> + Clone) {
        let known = self.book.members().iter().map(|member| (&*member.id, &member.addresses));
        if members.clone().map(|member| (member.id, &member.card.addresses)).eq(known) {
            return;
        }
        let contact = |member: &MemberInfo<'_>| Contact {
            id: member.id.to_vec(),
            addresses: member.card.addresses.clone(),
        };
        let members: Vec<Contact> = members.map(contact).collect();
        // Decide at random whether to probe each new member, so that about `TARGET_CONNECTIONS`
        // nodes of the cluster connect to it. Otherwise a large cluster would not notice if the
        // member exited soon after joining.
        let new = members.iter().filter(|member| self.book.member(&member.id).is_none());
        let to_probe = new.filter(|_| self.rng.usize(..members.len()) < TARGET_CONNECTIONS);
        let to_probe = to_probe.filter_map(|member| member.addresses.first());
        self.probes.extend(to_probe.map(|address| (Duration::ZERO, *address)));
        self.book.set_members(members);
        self.reconsider();
    }

    /// Handles a failed attempt to reach the member at `address`. Tries the member's other
    /// addresses first, and informs the failure detector when none is left. `is_refused` means
    /// `ECONNREFUSED`.
    pub(super) fn on_missed(&mut self, address: SocketAddr, is_refused: bool, now: Duration) {
        let Some(member) = self.book.member_at(address) else { return };
        let mut next = self.book.viable_addresses(member);
        if next.is_empty() && !self.detector.on_missed(&member.id, is_refused, now, &mut self.rng) {
            next.push(address);
        }
        self.probes.extend(next.into_iter().map(|address| (now, address)));
    }
}
