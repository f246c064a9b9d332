//! The member scan, which updates the address book and the failure detector from all cards.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use plasmid_core::MemberState;

use crate::node::card::{LostMember, Phase};
use crate::node::engine::address_book::Contact;
use crate::node::engine::failure_detector::Findings;
use crate::node::engine::member_states::{
    MemberInfo, count_witnesses, has_early_report, member_states,
};
use crate::node::engine::overlay::{Overlay, Role};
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
    /// The members from which this node's card asks for a sign of life.
    pub(crate) asked: Vec<LostMember>,
    /// The phase of each other member that is alive or suspect, while this node is not settled.
    pub(crate) phases: BTreeMap<Vec<u8>, Phase>,
    /// Whether a peer reports this node as lost, or asks it for a sign of life. Republishing its
    /// card answers both.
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

    /// Makes a scan due now.
    pub(crate) const fn scan_now(&mut self) {
        self.scan_at = Duration::ZERO;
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
        // This node's own reports count even while its file keeps it from publishing them.
        let set_reports = |members: &mut [MemberInfo<'_>], lost: &[LostMember]| {
            if let Some(own) = members.iter_mut().find(|member| member.id == own) {
                own.card.to_mut().lost = lost.to_vec();
            }
        };
        set_reports(&mut members, &self.lost);
        self.set_members(members.iter().filter(|member| member.id != own));
        let mut witnesses = count_witnesses(&members);
        let Findings { lost, asked, to_probe } =
            self.detector.update(&members, &witnesses, now, &mut self.rng);
        to_probe.iter().for_each(|id| self.probe(id));
        if lost != self.lost {
            // A report that this node has just withdrawn must not count any more.
            set_reports(&mut members, &lost);
            witnesses = count_witnesses(&members);
            self.lost.clone_from(&lost);
            self.schedule_scan(now);
        }
        self.awaits_updates = has_early_report(&members);
        let is_lost = |member: &MemberInfo<'_>| self.detector.is_lost(member.id);
        let states = member_states(&members, &witnesses, own, self.detector.is_cut_off(), is_lost);
        let overlay = Overlay::new(&members, &states, own);
        let has_new_overlay = overlay != self.overlay;
        if has_new_overlay {
            self.overlay = overlay;
            self.reconsider();
        }
        let others: Vec<_> = members.iter().zip(states).filter(|(one, _)| one.id != own).collect();
        others.iter().for_each(|(member, state)| self.follow_state(member, *state, now));
        let is_up = |state| matches!(state, MemberState::Alive | MemberState::Suspect);
        let up = others.iter().filter(|(_, state)| is_up(*state)).map(|(member, _)| member);
        // Without this, all nodes of a machine that start together would connect to each other.
        let ports = self.book.local_ports.iter().filter(|_| !self.phase.is_settled());
        let searched: BTreeSet<_> = self.book.seeds.iter().chain(ports).collect();
        let addresses = up.clone().flat_map(|member| &member.card.addresses);
        let known = addresses.filter(|at| searched.contains(at)).copied().collect();
        if known != self.book.known {
            self.book.known = known;
            self.reconsider();
        }
        let phases = up.filter(|_| !self.phase.is_settled());
        let phases = phases.map(|member| (member.id.to_vec(), member.card.phase)).collect();
        let new = others.iter().filter(|(member, state)| member.state != *state);
        let states = new.map(|(member, state)| (member.id.to_vec(), *state)).collect();
        let last = members.iter().find(|member| member.id == own).map(|own| own.last);
        let mut questions = members.iter().flat_map(|member| &member.card.asked);
        let is_asked = questions.any(|asked| asked.id == own && Some(asked.last) == last);
        let must_refute = is_asked || witnesses.contains_key(own);
        ScanResult { states, lost, asked, phases, must_refute, has_new_overlay }
    }

    /// Tells the failure detector about the newly derived `state` of another member.
    fn follow_state(&mut self, member: &MemberInfo<'_>, state: MemberState, now: Duration) {
        let is_linked = self.linked.contains(member.id);
        match state {
            MemberState::Alive => {
                let should_link = self.overlay.role == Role::Equal && member.card.accepts_pushes;
                if should_link && !is_linked && self.download.is_none() {
                    self.detector.on_unconnected(member.id, now);
                }
            }
            _ if state == member.state => {}
            MemberState::Failed if !is_linked => self.detector.on_failed(member),
            MemberState::Suspect | MemberState::Failed => self.on_suspected(member.id, now),
            MemberState::Stopped => {}
        }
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
        // A starting member connects by itself. Connections to it would all send it the whole
        // state, perhaps over a slow link.
        let is_settled = self.phase.is_settled();
        let addresses = |member: &'a MemberInfo<'a>| match member.card.phase {
            Phase::Starting if is_settled => &[][..],
            _ => &member.card.addresses,
        };
        let known =
            self.book.members().iter().map(|one| (&*one.id, one.generation, &*one.addresses));
        if members.clone().map(|member| (member.id, member.last.0, addresses(member))).eq(known) {
            return;
        }
        let contact = |member: &'a MemberInfo<'a>| Contact {
            id: member.id.to_vec(),
            generation: member.last.0,
            addresses: addresses(member).to_vec(),
        };
        let members: Vec<Contact> = members.map(contact).collect();
        // Decide at random whether to probe each new member, so that about `TARGET_CONNECTIONS`
        // nodes of the cluster connect to it. Otherwise a large cluster would not notice if the
        // member exited soon after joining.
        let is_new = |member: &&Contact| {
            let known = self.book.member(&member.id);
            known.is_none_or(|known| {
                known.addresses.is_empty() || known.generation != member.generation
            })
        };
        let new = members.iter().filter(is_new);
        let to_probe = new.filter(|_| self.rng.usize(..members.len()) < TARGET_CONNECTIONS);
        let to_probe = to_probe.filter_map(|member| member.addresses.first());
        self.probes.extend(to_probe.map(|address| (Duration::ZERO, *address)));
        self.book.set_members(members);
        self.reconsider();
    }
}
