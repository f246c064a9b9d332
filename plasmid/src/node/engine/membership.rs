//! Reads the *cards* of the members into the [`roster`], and publishes this node's own. A card is
//! the text that a node gossips about itself: its addresses, its machine, and whom it hears.

pub(super) mod position;
pub(super) mod roster;

use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::time::Duration;

use plasmid_core::MemberState;
use plasmid_core::internal::changed_limits;
use plasmid_core::wire::short_id;

use crate::error::Error;
use crate::host::Host;
use crate::node::card::Card;
use crate::node::card::place::Place;
use crate::node::engine::io::{Setback, ignore_nonfatal};
use crate::node::engine::links::Links;
use crate::node::engine::membership::roster::Roster;
use crate::node::engine::times::{GIVE_UP, scan_delay};

#[derive(Debug)]
pub(super) struct Membership {
    host: Host,
    roster: Roster,
    place: Place,
    /// A hash of the node's machine and port, if `follow_founder` should derive a slot from them.
    listener: Option<u64>,
    /// See [`follow_founder`](Membership::follow_founder).
    founder: Option<u64>,
    /// The card that this node has published. `None` if the node must not become a member. A host
    /// with a file shows the card after the next sync.
    card: Option<Card>,
    /// The host's count of changes of members at the last scan.
    scanned: u64,
    scan_at: Duration,
    /// The failed members on whose machines no member is up.
    cut_off: BTreeSet<Vec<u8>>,
    /// The members from `cut_off` that have stayed failed when their machine came back.
    ended: BTreeSet<Vec<u8>>,
}

impl Membership {
    /// Publishes the first `card`, if there is one.
    pub(super) fn new(
        host: Host,
        place: Place,
        listener: Option<u64>,
        card: Option<Card>,
    ) -> Result<Self, Error> {
        // Rejoin if the file is from a node that left the cluster.
        let status = host.read(|host| host.participant(host.id()).map(|own| own.status()))?;
        if status != Some(plasmid_core::Status::Present) {
            host.renew()?;
        }
        // Mark the members from a state file as suspect, because they may have ended long ago.
        host.lock().write(|host| {
            let ids = Vec::from_iter(host.view().participants().iter().map(|it| it.id().to_vec()));
            ids.iter().for_each(|id| host.mark(id, MemberState::Suspect));
        })?;
        host.receipts().machine = place.machine();
        let roster = Roster::default();
        let empty = card.as_ref().map(|_| Card::default());
        let mut this = Membership {
            host,
            roster,
            place,
            listener,
            founder: None,
            card: empty,
            scanned: 0,
            scan_at: Duration::ZERO,
            cut_off: BTreeSet::new(),
            ended: BTreeSet::new(),
        };
        if let Some(card) = card {
            this.update_card(card)?;
        }
        Ok(this)
    }

    pub(super) const fn roster(&self) -> &Roster {
        &self.roster
    }

    pub(super) const fn card(&self) -> Option<&Card> {
        self.card.as_ref()
    }

    /// The time of the next [`scan`](Membership::scan).
    pub(super) const fn next_at(&self) -> Duration {
        self.scan_at
    }

    /// Whether the roster has all changes of members.
    pub(super) fn is_current(&self) -> Result<bool, Error> {
        Ok(self.scanned == self.host.read(plasmid_core::Host::member_change_count)?)
    }

    /// Schedules a scan if a change of the host concerns the members. Most do not.
    pub(super) fn on_change(&mut self, now: Duration) -> Result<(), Error> {
        if !self.is_current()? {
            self.scan_soon(now);
        }
        Ok(())
    }

    pub(super) fn scan_soon(&mut self, now: Duration) {
        self.scan_at = self.scan_at.min(now + scan_delay(self.roster.up_count()));
    }

    pub(super) const fn scan_now(&mut self) {
        self.scan_at = Duration::ZERO;
    }

    /// Reads the cards of all members if that is due, and returns whether it was. With
    /// `is_judging`, any change makes it due, so that a member that has left does not fail.
    pub(super) fn scan(&mut self, is_judging: bool, now: Duration) -> Result<bool, Error> {
        if now < self.scan_at && (!is_judging || self.is_current()?) {
            return Ok(false);
        }
        self.scan_at = now + GIVE_UP;
        // Scan under the lock. While a view exists, a write would copy the host's whole map.
        self.host.read(|host| {
            self.scanned = host.member_change_count();
            self.roster.scan(host, &self.place, now);
        })?;
        self.follow_machines().map(|()| true)
    }

    /// Tells the readers of messages of a possible loss, for each failed member whose machine is
    /// reachable again. Behind a partition, it can have sent messages after its failure.
    fn follow_machines(&mut self) -> Result<(), Error> {
        let Membership { roster, host, cut_off, ended, .. } = self;
        let before = std::mem::take(cut_off);
        let ended_before = std::mem::take(ended);
        let up = LazyCell::new(|| BTreeSet::from_iter(roster.up().map(|it| it.card.place.machine)));
        for member in roster.members().iter().filter(|it| it.state == MemberState::Failed) {
            if ended_before.contains(&member.id) {
                ended.insert(member.id.clone());
            } else if !member.is_sibling && !up.contains(&member.card.place.machine) {
                cut_off.insert(member.id.clone());
            } else if before.contains(&member.id) {
                ended.insert(member.id.clone());
                host.lock().write(|host| host.report_gap(&member.id))?;
            }
        }
        Ok(())
    }

    /// Shows the members at these indices in their new states.
    pub(super) fn mark(
        &mut self,
        states: &[(usize, MemberState)],
        now: Duration,
    ) -> Result<(), Error> {
        self.roster.set_states(states, &self.place, now);
        let members = self.roster.members();
        self.host.lock().write(|host| {
            states.iter().for_each(|(index, state)| host.mark(&members[*index].id, *state));
        })
    }

    /// Gives shared memory up if the system forbids it. The card says so, and the other nodes of
    /// this machine then use their connections.
    pub(super) fn on_ring_failed(&mut self, setback: Setback) {
        if setback == Setback::Refusal {
            self.place.shares_memory = false;
            self.scan_now();
        }
    }

    /// Publishes `card` with this node's place, if that changes anything. Returns whether it does.
    pub(super) fn publish(&mut self, mut card: Card, links: &Links) -> Result<bool, Error> {
        // `is_impaired` makes a node the last choice to forward changes for others. A node that
        // does not listen is the last choice anyway.
        card.is_impaired &= !card.addresses.is_empty();
        self.learn_place(links);
        card.founder = self.follow_founder(links)?;
        ignore_nonfatal(self.update_card(card))
    }

    /// Chooses the *slot* of a node without a data directory: the id under which it adds to
    /// *totals*, the cluster's counters. Returns the founder for the card, if there are totals.
    ///
    /// Only one process at a time can listen on a port, so it can reuse the slot of the last one
    /// there. But it knows that slot's sums only if some node of the machine has run ever since. So
    /// the slot also depends on a *founder*, which these nodes pass on: the generation of the first
    /// one. When all have ended, the next node founds new slots.
    fn follow_founder(&mut self, links: &Links) -> Result<Option<u64>, Error> {
        let Membership { host, roster, .. } = self;
        let (generation, has_totals) =
            host.read(|it| (it.view().generation(), it.room_of_totals()[0].used > 0))?;
        let peers = links.iter().filter_map(|link| roster.get(link.tag()?));
        let founders =
            peers.filter(|it| it.is_sibling).map(|it| it.card.founder.unwrap_or(it.generation));
        let founder = founders.fold(self.founder.unwrap_or(generation), u64::min);
        if self.founder.replace(founder) != Some(founder)
            && let Some(listener) = self.listener
        {
            host.lock().write(|it| it.set_slot(short_id(listener, &founder.to_be_bytes())))?;
        }
        Ok(has_totals.then_some(founder))
    }

    /// Finds out from the connections on which machine this node runs, and whether others call it.
    fn learn_place(&mut self, links: &Links) {
        let Membership { roster, place, .. } = self;
        if !place.is_guessed && place.is_open {
            return;
        }
        for link in links.iter() {
            let member = link.tag().and_then(|tag| roster.get(tag));
            let machine = member.and_then(|member| member.card.place.machine);
            if machine.is_none() || machine == place.machine {
                continue;
            } else if place.is_guessed && link.ends.is_local() {
                place.machine = machine;
                place.is_guessed = false;
                self.scan_at = Duration::ZERO;
                self.host.receipts().machine = place.machine();
            } else {
                place.is_open |= !link.is_outbound() && !link.ends.is_local();
            }
        }
    }

    fn update_card(&mut self, card: Card) -> Result<bool, Error> {
        let Some(old) = &self.card else { return Ok(false) };
        let limits = self.host.read(|host| changed_limits(&host.config().limits))?;
        let card = Card { is_stopped: old.is_stopped, place: self.place.clone(), limits, ..card };
        if card == *old { Ok(false) } else { self.write(card).map(|()| true) }
    }

    /// Announces the end. A node that `has_file` may resume, and any other one leaves.
    pub(super) fn depart(&mut self, has_file: bool) -> Result<(), Error> {
        ignore_nonfatal(match self.card.clone() {
            Some(card) if has_file => {
                self.host.lock().write(plasmid_core::Host::prepare_to_stop)?;
                self.write(Card { is_stopped: true, ..card })
            }
            _ => self.host.lock().write(|host| host.leave().map(drop).map_err(Error::from))?,
        })
    }

    /// Bypasses `Host::change`, which would wait for the disk.
    fn write(&mut self, card: Card) -> Result<(), Error> {
        self.host.check_open()?;
        self.host.lock().write(|host| host.set_card(&card.encode()))??;
        self.card = Some(card);
        Ok(())
    }
}
