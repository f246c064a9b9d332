//! Scuttlebutt reconciliation (van Renesse et al., LADIS 2008). A *round* has three messages: Syn,
//! SynAck and Ack. A *digest* lists the version of each map that a host holds. A *sketch* sums a
//! digest into a few cells, from which a peer can compute the differences.
//!
//! The functions below stand in the order of a round:
//!
//! 1. [`Reconciler::begin`] and [`syn`]: the initiator [describes](describe) its copies.
//! 2. [`Reconciler::apply`]: the receiver of each message merges its updates, if it has any.
//! 3. [`compare()`]: it finds the updates that each of the two hosts lacks.
//! 4. [`answer()`]: it [selects](select) the updates that fit, and requests its own.
//! 5. [`Reconciler::learn`]: it records what the message shows beside its updates.
//!
//! A [`Context`] carries a message from step 2 to step 5. [`policy`] lists what differs between
//! datagrams and streams, and [`flow`] has the paper's flow control.
//!
//! | The paper | Here |
//! |---|---|
//! | §2: μp(q), the state of q as p knows it | a copy: `Replica` in `maps/copy.rs` |
//! | §2: only p updates μp(p) | `OwnWriter::write` in `maps/own.rs` |
//! | §2: the merge ⊕ | `apply` in `maps/merge.rs` |
//! | §2: push-pull | `choose_request` in `round/answer.rs` |
//! | §3.2: a delta | an *update*. Our *delta* is all updates of a message |
//! | §3.2: Δscuttle, the deltas that a peer lacks | [`compare()`], and `round/decide.rs` |
//! | §3.2: if a delta is omitted, so are all later ones | `Missing::put` in `round/put.rs` |
//! | §3.2: the MTU | the *budget*, which counts bytes |
//! | §3.2: scuttle-depth and scuttle-breadth | `select` in `round/select.rs` |
//! | §4: the rates ρ and τ | `Rates` in `wire/rates.rs` |

pub(crate) mod answer;
pub(crate) mod apply;
pub(crate) mod compare;
mod compression;
pub(crate) mod context;
pub(crate) mod cut;
pub(crate) mod decide;
pub(crate) mod describe;
pub(crate) mod flow;
pub(crate) mod grant;
pub(crate) mod lack;
mod lifetimes;
pub(crate) mod packing;
pub(crate) mod pinning;
mod policy;
pub(crate) mod put;
pub(crate) mod resume;
pub(crate) mod sample;
pub(crate) mod select;
pub(crate) mod sizing;
pub(crate) mod sweep;
pub(crate) mod terms;
mod write;

use alloc::boxed::Box;
use alloc::vec::Vec;

use crate::error::Limit;
use crate::ground::outcome::Outcome;
use crate::maps::event::Event;
use crate::maps::identity::Identity;
use crate::maps::own::{OwnSink, OwnWriter};
use crate::round::compare::{Comparison, Missing};
use crate::round::context::Context;
use crate::round::decide::Payload;
use crate::round::describe::Request;
use crate::round::grant::Grant;
use crate::round::sample::Sample;
use crate::round::sizing::Sizing;
use crate::round::sweep::Sweep;
use crate::round::terms::{PushMode, Terms};
use crate::round::write::MessageDraft;
use crate::state::State;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::delta::ParticipantDelta;
use crate::wire::extensions::Extensions;
use crate::wire::lines::HeardLine;
use crate::wire::message::{Kind, Message, Sender};
use crate::wire::short::short_id;

pub(crate) use crate::round::answer::answer;

/// The maximum size of the updates in a Syn, in bytes. It is small because the peer may already
/// have received these updates from another host.
const MAX_SYN_DELTA_LEN: usize = 4096;

/// The contents of a Syn.
#[derive(Debug)]
pub(crate) struct Plan {
    request: Request,
    /// Whether the Syn is part of a [`Sweep`], a series of partial digests. It then asks the peer
    /// where the next digest should start.
    sweeps: bool,
    /// The version of this host's own map that the peer is known to have. The Syn includes the
    /// later updates, so that a change arrives with the first message.
    held: Option<u64>,
    /// The seed of the random choices in the Syn.
    pub(crate) seed: u64,
}

/// How far a host relies on the sender of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    /// The sender has this host's id, or an impossible generation.
    Doubtful,
    /// The sender keeps nothing and exits soon, so its acknowledgements are not recorded.
    Passing,
    Member,
}

/// The state that a host carries from round to round. A round in progress has no state here.
#[derive(Debug)]
pub(crate) struct Reconciler {
    sizing: Sizing,
    sweep: Sweep,
    room_needed: usize,
    skipped: u64,
    /// The last received update that has exceeded a limit.
    excess: Option<Excess>,
}

impl Reconciler {
    pub(crate) fn new(id: &[u8]) -> Self {
        Reconciler {
            sizing: Sizing::new(short_id(0, id)),
            sweep: Sweep::default(),
            room_needed: 0,
            skipped: 0,
            excess: None,
        }
    }

    /// Chooses between a digest and a sketch, and whether the Syn has the host's own new updates.
    pub(crate) fn begin(&mut self, state: &mut State, terms: &Terms) -> Plan {
        let usual = self.sizing.next_request(state.held_count(), state.journal.changes(), terms);
        let (request, sweeps) = if terms.policy.sweeps {
            self.sweep.request(state, terms, usual)
        } else {
            (usual, false)
        };
        if request.needs_full_sketch(state) {
            state.view.track_full_sketch();
        }
        let mut held = None;
        // If the stream pushes each change at once, the peer already has the host's new updates.
        if !terms.stream.is_pull
            && terms.stream.pushes != PushMode::Agreed
            && let Some(peer) = terms.stream.peer
            && let Some(acked) = state.own_map.acks.of(&state.copies, peer)
            && own_updates(state, acked).is_some()
        {
            held = Some(acked);
            state.own_map.sent.add(state.own().max_version, state.own().log.checksum());
        }
        Plan { request, sweeps, held, seed: state.rng.u64(..) }
    }
}

/// Builds the Syn, which has the digest of the paper (§3.2) or a sketch of it.
pub(crate) fn syn(
    view: &View,
    plan: &Plan,
    terms: &Terms,
    extensions: &mut Extensions<'_>,
) -> Vec<u8> {
    let draft = MessageDraft {
        kind: Kind::Syn,
        peer: None,
        missing: plan.held.and_then(|held| own_updates(view, held)).into_iter().collect(),
        shared_first: true,
        until: None,
        progress: terms.policy.resumes.then(Default::default),
        request: plan.request.clone(),
    };
    extensions.sweeps = plan.sweeps;
    let mut cx = Context { seed: plan.seed, ..Context::default() };
    write::write(view, draft, extensions, terms, &mut cx)
}

/// Returns this host's own updates after version `held`, to be sent in a Syn.
///
/// Returns `None` if there are none, if they are too large, or if the map was compacted past
/// `held`. The peer then requests any missing updates in its SynAck.
///
/// Only a Syn on a stream has them. In a datagram, a longer Syn would permit a longer answer to a
/// forged address.
fn own_updates(view: &View, held: u64) -> Option<Missing<'_>> {
    let copy = view.own();
    // Below `gc_version`, the peer would also need a list of the versions that survived compaction.
    if !(copy.gc_version..copy.max_version).contains(&held) {
        return None;
    }
    let missing =
        Missing::new(view, view.own_short(), Held::Map(copy), Payload::Updates(held), None);
    (missing.len() <= MAX_SYN_DELTA_LEN).then_some(missing)
}

/// Reports the sender of a message as an event, if the host has not met that process.
pub(crate) fn greet(state: &mut State, sender: &Sender<'_>) {
    if !state.own_map.acks.has_met(sender) {
        state.events.add(Event::Stranger);
    }
}

pub(crate) fn needs_sketch(message: &Message<'_>) -> bool {
    message.sketch.is_some() || Extensions::need_sketch(message)
}

/// Finds the updates that this host lacks, and those that the peer lacks and may get. The latter
/// are the deltas of the paper (§3.2).
pub(crate) fn compare<'a>(
    view: &'a View,
    message: &Message<'_>,
    terms: &Terms,
    grant: &Grant,
    seed: u64,
) -> Comparison<'a> {
    let sample = Sample::new(terms.budget, terms.policy, !grant.shared_first, seed);
    let mut found = Comparison::new(view, message, sample);
    found.missing.retain(|missing| !terms.stream.is_pull && grant.allows(view, missing));
    found
}

impl Reconciler {
    /// Builds the sketch and the checksums that the answer to `message` needs. The code that
    /// answers cannot build them, because it has only read access to the state.
    pub(crate) fn prepare(&self, state: &mut State, message: &Message<'_>) -> Context {
        if needs_sketch(message) {
            state.view.track_full_sketch();
        }
        let peer = message.sender.short;
        if state.has_whole_copies() {
            state.copies_mut().track_checksums(peer);
        }
        Context { peer, sweep: self.sweep, seed: state.rng.u64(..), ..Context::default() }
    }

    /// Applies the updates of one participant or shared key. The [events](State::events) then tell
    /// what has changed.
    #[inline]
    pub(crate) fn apply(
        &mut self,
        state: &mut State,
        updates: &ParticipantDelta<'_>,
        cx: &mut Context,
    ) {
        let outcome = apply::apply(state, updates, cx);
        if outcome != Outcome::Complete {
            cx.has_skipped = true;
            cx.has_skipped_peer |= updates.writer().is_none_or(|it| state.env.short(it) == cx.peer);
            self.skipped += 1;
        }
        if let Outcome::Exceeds(limit) = outcome {
            self.excess =
                Some(Excess { limit, id: updates.id.into(), is_shared: updates.is_shared });
        }
    }

    /// Records which participants are alive, which version of this host's map the sender holds, and
    /// whether another process uses this host's id.
    pub(crate) fn learn(
        &mut self,
        state: &mut State,
        sink: &mut impl OwnSink,
        identity: &mut Identity,
        message: &Message<'_>,
        cx: &Context,
        sender: Standing,
    ) {
        let own = &mut state.own_writer(sink);
        if sender != Standing::Doubtful && own.env().clock.is_some() {
            note_signs_of_life(own, identity, message, cx);
        }
        if sender == Standing::Member {
            own.map.acks.on_message(&own.copies, own.copies.env(), message, cx.own);
        }
        identity.on_message(own, message, cx.own);
        self.sizing.note_differences(cx.differences);
        if cx.policy.sweeps {
            self.sweep = cx.sweep;
        }
        self.room_needed = cx.room_needed;
    }

    /// Whether the last rounds have found hardly any difference.
    pub(crate) fn is_idle(&self) -> bool {
        self.sizing.is_idle()
    }

    /// Ends the sweep, because a round on a channel takes its place.
    pub(crate) fn end_sweep(&mut self) {
        self.sweep = Sweep::default();
    }

    pub(crate) const fn room_needed(&self) -> usize {
        self.room_needed
    }

    pub(crate) const fn skipped(&self) -> u64 {
        self.skipped
    }

    pub(crate) const fn take_excess(&mut self) -> Option<Excess> {
        self.excess.take()
    }
}

/// Records that the sender is alive, and the signs of life that it reports of others.
fn note_signs_of_life(
    own: &mut OwnWriter<'_, impl OwnSink>,
    identity: &mut Identity,
    message: &Message<'_>,
    cx: &Context,
) {
    let Sender { short, generation, .. } = message.sender;
    let complete_copy = if cx.is_in_sync() { own.copies.at(short) } else { None };
    let version = complete_copy.map(|copy| copy.max_version);
    own.copies.note_alive(short, generation as u16, 0, version);
    for HeardLine { short, generation, age_ms, version } in message.heard.into_iter().flatten() {
        if short == own.copies.own_short() {
            identity.note_twin_alive(own, generation, age_ms);
        }
        own.copies.note_alive(short, generation, age_ms, (version > 0).then_some(version));
    }
}

/// A limit of this host, and the participant or shared key whose update has exceeded it.
#[derive(Debug)]
pub(crate) struct Excess {
    pub(crate) limit: Limit,
    pub(crate) id: Box<[u8]>,
    pub(crate) is_shared: bool,
}
