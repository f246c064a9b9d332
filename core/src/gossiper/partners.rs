//! Chooses the members that a host calls, and those that get its pushes.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use fastrand::Rng;

use crate::gossiper::call::Callee;
use crate::gossiper::member::Member;
use crate::gossiper::members::Members;
use crate::random;
use crate::wire::short::{ShortId, keyed_hash};

/// The number of further members that a host pings when one is *overdue*: slow to answer a call.
const SPREAD: usize = 8;

/// The number of *witnesses*: other members that are asked in turn to ping a silent member.
const WITNESSES: usize = 3;

/// A choice that is made for each silent member looks at only this many others.
const CANDIDATES: usize = 32;

/// Returns the member to gossip with in an interval. All hosts derive the same offset from
/// `interval`, and go that far from their own position in the sorted, circular list of members.
/// So each member gets one call if the clocks agree.
pub(super) fn for_interval(members: &Members, interval: u64) -> Option<&Member> {
    let live = members.live();
    let places = keyed_hash(interval, 0, b"").checked_rem(live.len() as u64)? as usize;
    members.get(live[(members.own_rank() + places) % live.len()])
}

/// Returns up to `count` random live members that `is_wanted` accepts. It takes one that is hardly
/// callable only if there is no other.
pub(super) fn pick(
    members: &Members,
    rng: &mut Rng,
    count: usize,
    is_wanted: impl Fn(ShortId) -> bool,
) -> Vec<Callee> {
    pick_among(members.live().to_vec(), members, rng, count, is_wanted)
}

fn pick_among(
    mut rest: Vec<ShortId>,
    members: &Members,
    rng: &mut Rng,
    count: usize,
    is_wanted: impl Fn(ShortId) -> bool,
) -> Vec<Callee> {
    let mut picked = Vec::new();
    let mut unreachable = None;
    while picked.len() < count && !rest.is_empty() {
        let short = rest.swap_remove(random::below(rng, rest.len()));
        if !is_wanted(short) {
            continue;
        }
        if members.is_callable(short) {
            picked.push(short);
        } else {
            unreachable = Some(short);
        }
    }
    if picked.is_empty() {
        picked.extend(unreachable);
    }
    picked.into_iter().filter_map(|short| members.callee(short)).collect()
}

/// Returns the receivers of a push: all neighbours, and `fanout` further members, but at most `max`
/// in all. The `source` of the changes needs none.
pub(super) fn for_push(
    members: &Members,
    rng: &mut Rng,
    source: Option<ShortId>,
    fanout: usize,
    max: usize,
) -> Vec<Callee> {
    let neighbours = members.neighbours().of(members.own());
    let is_in_reach = |it: &ShortId| Some(*it) != source && members.is_in_reach(*it);
    let mut neighbours = Vec::from_iter(neighbours.filter(is_in_reach));
    // Where relays are needed, a member that has never answered is probably out of reach.
    let has_neighbours = members.neighbours().has_any(members.own());
    // The other members pass a change on to more hosts than the neighbours do, so they go first.
    let mut callees = pick(members, rng, fanout.min(max), |it| {
        let is_hopeful = !has_neighbours || members.is_direct(it);
        Some(it) != source
            && !members.is_neighbour(it)
            && !members.is_left_to_others(it)
            && is_hopeful
    });
    while callees.len() + neighbours.len() > max {
        neighbours.swap_remove(random::below(rng, neighbours.len()));
    }
    callees.extend(neighbours.into_iter().filter_map(|short| members.callee(short)));
    callees
}

/// Picks members that this host can call, and that may be able to call `suspect`.
pub(super) fn witnesses(members: &Members, rng: &mut Rng, suspect: ShortId) -> Vec<Callee> {
    let is_other = |it| it != suspect && members.undoubted(it).is_some();
    let is_fit = |it| is_other(it) && members.is_callable(it);
    // Any other witness would rely on its neighbours, even while they are slow to answer.
    let is_direct = |it: &ShortId| is_other(*it) && members.is_direct(*it);
    let neighbours = members.neighbours().of(suspect).filter(is_direct).take(CANDIDATES);
    let mut witnesses = pick_among(neighbours.collect(), members, rng, WITNESSES, |_| true);
    if witnesses.is_empty() {
        // The same numbers of `rng` should pick the same witnesses, whichever has answered last.
        let mut answerers = Vec::from_iter(members.answerers().filter(is_direct));
        answerers.sort_unstable();
        witnesses = pick_among(answerers, members, rng, WITNESSES, is_fit);
    }
    if witnesses.is_empty() {
        witnesses = pick_among(candidates(members, rng).collect(), members, rng, WITNESSES, is_fit);
    }
    witnesses
}

/// Returns some live members in a row, from a random one on.
fn candidates<'a>(members: &'a Members, rng: &mut Rng) -> impl Iterator<Item = ShortId> + use<'a> {
    let live = members.live();
    let (before, after) = live.split_at(random::below(rng, live.len() + 1));
    after.iter().chain(before).copied().take(CANDIDATES)
}

/// Returns the relays that this host has not called yet. An answer makes their neighbours relayed.
pub(super) fn untried_relays(members: &Members) -> Vec<Callee> {
    let live = members.all().filter(|member| member.health.is_live());
    let mut relays = BTreeSet::from_iter(live.flat_map(|member| &member.card.relays).copied());
    relays.retain(|it| members.is_callable(*it) && !members.is_direct(*it));
    relays.into_iter().filter_map(|it| members.undoubted(it)).map(Member::callee).collect()
}

/// Records that a call which began at `started` is overdue. Returns whom to ping: its member at
/// another address, the relays of that member, and further members, which may be down too.
pub(super) fn on_overdue(
    members: &mut Members,
    rng: &mut Rng,
    short: ShortId,
    started: u64,
    now: u64,
) -> Vec<Callee> {
    let mut callees = Vec::new();
    let is_expected = members.may_be_out_of_reach(short);
    let is_relayed = members.is_relayed(short);
    let Some(member) = members.get_mut(short) else { return callees };
    let is_new = !member.route.is_broken() && member.heard_at <= Some(started);
    if let Some(address) = member.route.on_overdue() {
        callees.push(Callee { address: address.into(), ..member.callee() });
    }
    // If the member stays silent, the answers of its relays decide whether it is relayed. Once it
    // is, they decide nothing, and the pings could follow a cycle of silent relays for ever.
    if !is_relayed {
        for relay in member.card.relays.clone() {
            callees.extend(members.undoubted(relay).map(Member::callee));
        }
    }
    if is_new && !is_expected {
        callees.extend(spread(members, rng, now));
    }
    callees
}

/// Returns some members that have not been chosen for a failure timeout.
fn spread(members: &mut Members, rng: &mut Rng, now: u64) -> Vec<Callee> {
    let is_due = |it: &ShortId| {
        members.is_callable(*it) && members.get(*it).is_some_and(|it| it.spared_until <= now)
    };
    let chosen = Vec::from_iter(candidates(members, rng).filter(is_due).take(SPREAD));
    let mut callees = Vec::new();
    for short in chosen {
        if let Some(member) = members.get_mut(short) {
            member.spared_until = now + member.card.timeout_ms;
            callees.push(member.callee());
        }
    }
    callees
}

/// Picks a member that has failed or stopped.
pub(super) fn any_absent(members: &Members, rng: &mut Rng) -> Option<Callee> {
    let count = members.count() - members.live().len();
    if count == 0 {
        return None;
    }
    let mut absent = members.all().filter(|member| !member.health.is_live());
    let member = absent.nth(random::below(rng, count))?;
    let address = if rng.bool() { member.route.address() } else { &member.card.address };
    Some(Callee { address: address.into(), ..member.callee() })
}
