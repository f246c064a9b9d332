//! The read-only view of a host's state, which serves readers and is the source of outgoing
//! messages.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::time::Duration;

use fastrand::Rng;

use crate::config::{Config, millis};
use crate::maps::copy::{Replica, Settings};
use crate::maps::expiry::{Deadlines, Expiry};
use crate::maps::log::index::KeyHasher;
use crate::maps::member_state::MemberState;
use crate::maps::participant::Participant;
use crate::maps::table::Table;
use crate::random;
use crate::shared::key::{SharedKey, Withheld};
use crate::shared::view::SharedView;
use crate::sketch::FullSketch;
use crate::state::clock::{Clock, TimeSource};
use crate::state::fragments::PartialUpdate;
use crate::state::held::Held;
use crate::state::pins::Pins;
use crate::state::senders::{self, Moment, Senders};
use crate::wire::ages::{AgeLine, MAX_US};
use crate::wire::digest::Range;
use crate::wire::message::Sender;
use crate::wire::scope::Scope;
use crate::wire::short::{ShortId, shared_short_id, short_id};
use crate::wire::sketch::Cell;

/// The latest generation time that a host without a clock initially accepts: the year 4199. This is
/// half of the range, so an accepted generation can always be overtaken.
const MAX_GENERATION_MS: u64 = 1 << 46;

/// The state of a host at one moment.
///
/// [`Host::view`](crate::Host::view) borrows the current view. A clone is a snapshot that later
/// changes do not affect. So a program that locks its host can clone the view, release the lock,
/// and read for as long as it likes.
///
/// Cloning takes about a microsecond for 10,000 participants, because the clone shares everything
/// that is large. While a clone exists, the first change of a participant copies that participant's
/// state. This takes a microsecond for a few keys, and one or two milliseconds for 100,000 keys of
/// 80 bytes.
///
/// ```
/// # use plasmid_core::{Config, Host, Process};
/// # fn main() -> Result<(), plasmid_core::Error> {
/// let process = Process { generation: 1, nonce: 1, seed: 1 };
/// let mut host = Host::new(b"a", process, Config::default())?;
/// host.set(b"color", b"red")?;
/// let view = host.view().clone();
/// host.set(b"color", b"blue")?;
/// assert_eq!(view.get(b"color"), Some(&b"red"[..]));
/// assert_eq!(host.get(b"color"), Some(&b"blue"[..]));
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct View {
    pub(crate) config: Arc<Config>,
    pub(crate) nonce: u64,
    pub(crate) cluster: u64,
    pub(crate) hasher: KeyHasher,
    /// The host's own copy. It is not in the table, because most calls read or write it.
    pub(crate) own: Replica,
    pub(crate) own_short: ShortId,
    pub(crate) others: Table<Arc<Replica>>,
    /// The former copies of recently evicted participants, each with the end of its grace period.
    /// Until then, readers see them instead of the copies in `others`.
    pub(crate) former: Arc<BTreeMap<ShortId, (u64, Replica)>>,
    pub(crate) shared: SharedView,
    /// `None` until the program sets the clock.
    pub(crate) clock: Option<Clock>,
    /// Gives the time between two ticks. Only the host of a node has one.
    pub(crate) time_source: Option<TimeSource>,
    /// The running time of this host, for backoffs. It follows the clock. Without a clock, each
    /// received message counts as half a second.
    pub(crate) elapsed_ms: u64,
    /// The deadlines of the host's own values.
    pub(crate) expiry: Arc<Expiry>,
    /// The copies that are catching up, or have a partly received update.
    pub(crate) unfinished: Arc<BTreeSet<ShortId>>,
    /// The full sketch of all copies except the host's own. `None` until it is first needed.
    pub(crate) full_sketch: Option<Arc<FullSketch>>,
    pub(crate) forgotten: u64,
    pub(crate) pins: Pins,
    pub(crate) senders: Senders,
    /// The keys that this host, a visitor, asks for. Its copies then lack entries.
    pub(crate) own_scope: Option<Scope>,
    /// In a [narrowed](View::narrowed) view, the keys that the peer has asked for.
    pub(crate) peer_scope: Option<Scope>,
}

impl View {
    /// The id of the host's own participant.
    pub fn id(&self) -> &[u8] {
        &self.own.id
    }

    /// The generation of the host's own participant.
    pub const fn generation(&self) -> u64 {
        self.own.generation
    }

    /// Returns the newest value of one of the host's own keys.
    #[inline]
    pub fn get(&self, key: &[u8]) -> Option<&[u8]> {
        let update = self.own.log.get(key, &self.hasher)?;
        update.value.filter(|_| self.deadlines().is_none_or(|all| !all.has_expired(update.version)))
    }

    /// The deadlines that readers of the host's own values must check. `None` if there are none,
    /// or if only ticks advance the time.
    pub(crate) fn deadlines(&self) -> Option<Deadlines<'_>> {
        let source = self.time_source.as_ref().filter(|_| !self.expiry.is_empty())?;
        Some(Deadlines { expiry: &self.expiry, ticked: &self.clock, source })
    }

    /// Returns the newest value of one key from every participant that has this key, as (id, value)
    /// and sorted by id.
    pub fn get_from_all(&self, key: &[u8]) -> Vec<(&[u8], &[u8])> {
        let all = self.participants().into_iter();
        all.filter_map(|participant| Some((participant.id(), participant.get(key)?))).collect()
    }

    /// Like [`get_from_all`](View::get_from_all), but only for the participants whose
    /// [state](Participant::member_state) is alive.
    pub fn get_from_alive(&self, key: &[u8]) -> Vec<(&[u8], &[u8])> {
        let all = self.participants().into_iter();
        let alive = all.filter(|participant| participant.member_state() == MemberState::Alive);
        alive.filter_map(|participant| Some((participant.id(), participant.get(key)?))).collect()
    }

    /// Returns the participant with the given id, which can be the host's own. `None` if the host
    /// does not know the participant.
    pub fn participant(&self, id: &[u8]) -> Option<Participant<'_>> {
        self.copy(id).map(|copy| self.handle(copy))
    }

    /// All participants that the host knows, sorted by id. This includes the host's own, and those
    /// that left or were evicted.
    ///
    /// Other hosts do not know a participant that has not written anything yet.
    pub fn participants(&self) -> Vec<Participant<'_>> {
        let mut all: Vec<Participant<'_>> =
            self.copies().map(|(_, copy)| self.handle(copy)).collect();
        all.sort_by(|a, b| a.id().cmp(b.id()));
        all
    }

    fn handle<'a>(&'a self, copy: &'a Replica) -> Participant<'a> {
        let is_own = core::ptr::eq(copy, &self.own);
        let copy = self.shown(copy);
        let deadlines = self.deadlines().filter(|_| is_own);
        Participant { copy, hasher: &self.hasher, now_ms: self.now_ms(), is_own, deadlines }
    }

    /// Returns the copy that readers see: the former copy during the grace period of an eviction,
    /// and otherwise `copy` itself.
    pub(crate) fn shown<'a>(&'a self, copy: &'a Replica) -> &'a Replica {
        if self.former.is_empty() {
            return copy;
        }
        self.former.get(&self.short(&copy.id)).map_or(copy, |(_, former)| former)
    }

    /// The host's clock: the time since 1970, which never goes back. `None` before the first
    /// [`Host::tick`](crate::Host::tick).
    pub fn now(&self) -> Option<Duration> {
        self.now_ms().map(Duration::from_millis)
    }

    /// The number of participants that the host has forgotten after they left or were evicted. The
    /// host forgets some when there are more of them than
    /// [`Limits::departed`](crate::Limits::departed).
    pub const fn forgotten(&self) -> u64 {
        self.forgotten
    }

    pub(crate) fn now_ms(&self) -> Option<u64> {
        self.clock.map(|clock| clock.now_ms)
    }

    /// The clock as a tick would set it now. Without a time source, that of the last tick.
    pub(crate) fn current_clock(&self) -> Option<Clock> {
        match &self.time_source {
            Some(source) => Some(Clock::advance(self.clock, source.wall_ms())),
            None => self.clock,
        }
    }

    /// The moment now. Without a time source, that of the last tick.
    pub(crate) fn moment(&self) -> Moment {
        let (ticked, source) = (self.senders.ticked, self.time_source.as_ref());
        source.map_or(ticked, |it| ticked.at(it.wall().as_micros().min(MAX_US.into()) as u64))
    }

    /// Returns the record of a participant that has sent messages.
    #[inline]
    pub(crate) fn message_sender(&self, short: ShortId) -> Option<&senders::Sender> {
        let Senders { own, others, .. } = &self.senders;
        if short == self.own_short { own.as_ref() } else { others.get(&short) }
    }

    /// Returns the line that must go with a participant's updates after the version `from`.
    #[inline]
    pub(crate) fn age_line(&self, short: ShortId, from: u64) -> Option<AgeLine> {
        let sender = self.message_sender(short).filter(|sender| from < sender.stamped)?;
        let omitted = sender.omitted.filter(|omitted| from < omitted.version);
        Some(AgeLine { short, clock: sender.clock.read(self.moment()), omitted, gone: Vec::new() })
    }

    /// Whether the copies have all entries. Others must reach no peer, and their checksums would
    /// alarm their owners.
    pub(crate) const fn has_whole_copies(&self) -> bool {
        self.own_scope.is_none()
    }

    /// Whether this is the host of a node.
    pub(crate) const fn is_node(&self) -> bool {
        self.time_source.is_some()
    }

    /// Whether a node knows this participant only from a file, its own or that of a peer. For a
    /// gossiper, a failed member counts too.
    pub(crate) fn is_unheard(&self, held: &Held<'_>) -> bool {
        let Held::Map(copy) = held else { return false };
        match copy.extras.member_state {
            MemberState::Alive => false,
            state if self.is_node() => state == MemberState::Suspect,
            _ => copy.log.card(&self.hasher).is_some(),
        }
    }

    pub(crate) fn settings(&self) -> Settings<'_> {
        Settings { config: &self.config, hasher: &self.hasher }
    }

    /// The fields that identify this host as the sender in the header of its messages.
    #[inline]
    pub(crate) fn sender(&self) -> Sender<'_> {
        Sender {
            id: &self.own.id,
            short: self.own_short,
            generation: self.own.generation,
            nonce: self.nonce,
        }
    }

    pub(crate) fn short(&self, id: &[u8]) -> ShortId {
        short_id(self.cluster, id)
    }

    /// Iterates over the copies of all other participants, and then over the shared keys.
    pub(crate) fn all_others(&self) -> impl Iterator<Item = (ShortId, Held<'_>)> {
        let maps = self.others().map(|(short, copy)| (short, Held::Map(copy)));
        maps.chain(self.shared_keys().map(|(short, key)| (short, Held::Key(key))))
    }

    pub(crate) const fn own_short(&self) -> ShortId {
        self.own_short
    }

    pub(crate) const fn own(&self) -> &Replica {
        &self.own
    }

    /// Moves a new host into the cluster with this hash. Files have the hash, but not the name.
    pub(crate) fn adopt_cluster(&mut self, cluster: u64) {
        self.cluster = cluster;
        self.own_short = self.short(&self.own.id);
    }

    /// Returns the copy of the participant with the given id.
    pub(crate) fn copy(&self, id: &[u8]) -> Option<&Replica> {
        if *id == *self.own.id {
            return Some(&self.own);
        }
        self.at(self.short(id)).filter(|copy| *copy.id == *id)
    }

    /// Returns the copy of the participant with the given short id.
    pub(crate) fn at(&self, short: ShortId) -> Option<&Replica> {
        if short == self.own_short {
            return Some(&self.own);
        }
        self.others.get(short).map(Arc::as_ref)
    }

    /// Returns the participant or the shared key with the given short id. No two have the same.
    #[inline]
    pub(crate) fn held(&self, short: ShortId) -> Option<Held<'_>> {
        self.at(short)
            .map(Held::Map)
            .or_else(|| Some(Held::Key(self.for_peer(self.shared.get(short)?)?)))
    }

    /// Returns a shared key as the peer may see it. A visitor passes nothing on, so one with a
    /// scope also gets the keys that others have displaced from the gossip.
    #[inline]
    fn for_peer<'a>(&self, key: SharedKey<'a>) -> Option<SharedKey<'a>> {
        let Some(scope) = &self.peer_scope else { return Some(key) };
        let withheld = key.withheld.filter(|reason| *reason != Withheld::Displaced);
        scope.has(key.key).then_some(SharedKey { withheld, ..key })
    }

    /// Returns the partly received update of a participant or of a shared key.
    pub(crate) fn partial(&self, short: ShortId) -> Option<&PartialUpdate> {
        let of_map = self.at(short).and_then(|copy| copy.extras.partial.as_deref());
        of_map.or_else(|| self.shared.partial(short))
    }

    /// The number of participants that the host knows, its own included.
    pub const fn count(&self) -> usize {
        self.others.len() + 1
    }

    /// Returns the short id of the participant at position `nth` in short id order, including the
    /// host's own.
    pub(crate) fn nth(&self, nth: usize) -> Option<ShortId> {
        let own = self.others.rank(self.own_short);
        if nth == own {
            Some(self.own_short)
        } else {
            self.others.nth(nth - usize::from(nth > own))
        }
    }

    /// The number of participants and shared keys that the host knows.
    pub const fn held_count(&self) -> usize {
        self.count() + self.shared.len()
    }

    /// Returns the short id of a random participant or shared key.
    pub(crate) fn random(&self, rng: &mut Rng) -> ShortId {
        let at = random::below(rng, self.held_count());
        let shared = at.checked_sub(self.count());
        shared.map_or_else(|| self.nth(at), |at| self.shared.nth(at)).unwrap_or(0)
    }

    /// Returns the copies of participants with short ids from `first` to `last`, both included. If
    /// `first` is above `last`, there are none.
    fn between(&self, first: ShortId, last: ShortId) -> impl Iterator<Item = (ShortId, &Replica)> {
        let own = self.own_short;
        let has_own = first <= own && own <= last;
        let below = self.others.range(first, last.min(own)).map(|(short, copy)| (short, &**copy));
        let above = self.others.range(first.max(own), last).map(|(short, copy)| (short, &**copy));
        below.chain(has_own.then_some((own, &self.own))).chain(above)
    }

    /// The copies of all participants, including the host's own, sorted by short id.
    pub(crate) fn copies(&self) -> impl Iterator<Item = (ShortId, &Replica)> {
        self.between(0, ShortId::MAX)
    }

    /// The copies of all other participants, sorted by short id.
    pub(crate) fn others(&self) -> impl Iterator<Item = (ShortId, &Replica)> {
        self.others.range(0, ShortId::MAX).map(|(short, copy)| (short, &**copy))
    }

    /// The shared keys, sorted by short id.
    pub(crate) fn shared_keys(&self) -> impl Iterator<Item = (ShortId, SharedKey<'_>)> {
        self.shared.range(0, ShortId::MAX)
    }

    /// Returns the copies of participants in `range`, in ascending order from its start, wrapping
    /// around the ring.
    pub(crate) fn participants_in(
        &self,
        range: Range,
    ) -> impl Iterator<Item = (ShortId, &Replica)> {
        around(range, |first, last| self.between(first, last))
    }

    /// Like [`participants_in`](View::participants_in), but includes shared keys.
    pub(crate) fn in_range(&self, range: Range) -> impl Iterator<Item = (ShortId, Held<'_>)> {
        let [lowest, highest] = match &self.peer_scope {
            Some(Scope::Key(key)) => [shared_short_id(self.cluster, key); 2],
            _ => [0, ShortId::MAX],
        };
        around(range, move |first, last| {
            let keys = self.shared.range(first.max(lowest), last.min(highest));
            let keys = keys.filter_map(|(short, key)| Some((short, self.for_peer(key)?)));
            merge(self.between(first, last), keys)
        })
    }

    /// Returns the view from which to answer a visitor. Rounds see only the shared keys of `scope`
    /// in it. Its sketch takes a pass over those keys, so it has one only on request.
    pub(crate) fn narrowed(&self, scope: Scope, needs_sketch: bool) -> View {
        let view = View { peer_scope: Some(scope), ..self.clone() };
        let others = view.in_range(Range::COMPLETE).filter(|(short, _)| *short != self.own_short);
        View { full_sketch: needs_sketch.then(|| self.sketch_of(others)), ..view }
    }

    /// Builds the full sketch, and keeps it up to date from now on. Small clusters never need it.
    pub(crate) fn track_full_sketch(&mut self) {
        if self.full_sketch.is_none() {
            self.full_sketch = Some(self.sketch_of(self.all_others()));
        }
    }

    fn sketch_of<'a>(&self, copies: impl Iterator<Item = (ShortId, Held<'a>)>) -> Arc<FullSketch> {
        let mut sketch = FullSketch::new(self.cluster);
        copies.for_each(|(short, copy)| sketch.change(short, (0, 0), copy.numbers()));
        Arc::new(sketch)
    }

    /// Returns the full sketch, and a sketch of the host's whole state with `size` cells. Returns
    /// `None` before [`track_full_sketch`](View::track_full_sketch) is
    /// called.
    pub(crate) fn sketch(&self, size: usize) -> Option<(&FullSketch, Vec<Cell>)> {
        let full_sketch = self.full_sketch.as_deref()?;
        Some((full_sketch, full_sketch.sketch(size, self.own_short, self.own.numbers())))
    }

    /// The [`sketch`](View::sketch) with one cell. Hosts with equal states have equal cells.
    pub(crate) fn cell(&self) -> Option<Cell> {
        self.sketch(1)?.1.first().copied()
    }

    /// Returns whether a generation is further ahead of the host's clock than `generation_ahead`
    /// allows.
    pub(crate) fn is_too_far_ahead(&self, generation: u64) -> bool {
        generation >> 16 > self.max_accepted_ms(self.clock, MAX_GENERATION_MS)
    }

    /// Whether a host whose clock shows `now` would refuse all peers that are as new as itself.
    pub(crate) fn is_too_early(&self, now: Duration) -> bool {
        let started = Duration::from_millis(self.generation() >> 16);
        self.config.generation_ahead.is_some_and(|ahead| started > now.saturating_add(ahead))
    }

    /// Returns the latest time that the host accepts in a generation or in a write of a shared key.
    /// Without a clock or `generation_ahead`, this is `default_ms` plus the running time.
    ///
    /// The bound must keep rising. Otherwise a forged generation or write exactly at the bound
    /// could never be replaced.
    pub(crate) fn max_accepted_ms(&self, clock: Option<Clock>, default_ms: u64) -> u64 {
        match clock.zip(self.config.generation_ahead) {
            Some((clock, ahead)) => clock.wall_ms.saturating_add(millis(ahead)),
            None => default_ms + self.elapsed_ms,
        }
    }
}

/// Iterates over a range that may wrap around the ring of short ids. `between` returns the copies
/// of a range that does not wrap.
fn around<I: Iterator>(
    Range { first, last }: Range,
    between: impl Fn(ShortId, ShortId) -> I,
) -> impl Iterator<Item = I::Item> {
    let wraps = first > last;
    let head = between(first, if wraps { ShortId::MAX } else { last });
    head.chain(wraps.then(|| between(0, last)).into_iter().flatten())
}

/// Merges two iterators that are sorted by short id.
fn merge<'a>(
    maps: impl Iterator<Item = (ShortId, &'a Replica)>,
    keys: impl Iterator<Item = (ShortId, SharedKey<'a>)>,
) -> impl Iterator<Item = (ShortId, Held<'a>)> {
    let (mut maps, mut keys) = (maps.peekable(), keys.peekable());
    core::iter::from_fn(move || match (maps.peek(), keys.peek()) {
        (map, Some(key)) if map.is_none_or(|map| key.0 < map.0) => {
            keys.next().map(|(short, key)| (short, Held::Key(key)))
        }
        _ => maps.next().map(|(short, copy)| (short, Held::Map(copy))),
    })
}

impl fmt::Debug for View {
    /// Shows a summary only, because the state can be large.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("View")
            .field("id", &format_args!("{}", self.own.id.escape_ascii()))
            .field("generation", &self.own.generation)
            .field("max_version", &self.own.max_version)
            .field("participants", &self.count())
            .finish_non_exhaustive()
    }
}
