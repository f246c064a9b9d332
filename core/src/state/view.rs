//! The read-only view of a host's state, which serves readers and is the source of outgoing
//! messages.

use alloc::sync::Arc;
use alloc::vec::Vec;
use core::fmt;
use core::time::Duration;

use fastrand::Rng;

use crate::ground::Summary;
use crate::ground::env::Env;
use crate::ground::fragments::PartialUpdate;
use crate::ground::membership::MemberState;
use crate::maps::copies::Copies;
use crate::maps::copy::{CopySettings, Replica};
use crate::maps::log::subject::Update;
use crate::maps::participant::Participant;
use crate::maps::senders::Moment;
use crate::random;
use crate::shared::key::SharedKey;
use crate::shared::key_store::KeyStore;
use crate::shared::view::{SharedRef, SharedView};
use crate::sketch::FullSketch;
use crate::state::held::Held;
use crate::state::pins::Pins;
use crate::wire::digest::Range;
use crate::wire::message::Sender;
use crate::wire::scope::Scope;
use crate::wire::short::{ShortId, shared_short_id};
use crate::wire::sketch::Cell;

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
    pub(crate) env: Env,
    pub(crate) copies: Copies,
    pub(crate) shared: SharedView,
    pub(crate) summary: Summary,
    pub(crate) pins: Pins,
    /// The keys that this host asks for, if it is a *visitor*: a short-lived host without a map of
    /// its own, such as that of a command. Its copies then lack entries.
    pub(crate) own_scope: Option<Scope>,
    /// In a [narrowed](View::narrowed) view, the keys that the peer has asked for.
    pub(crate) peer_scope: Option<Scope>,
    /// The shared keys in `peer_scope`, if they are few.
    pub(crate) peer_keys: Option<KeyStore>,
}

impl View {
    /// The id of the host's own participant.
    pub fn id(&self) -> &[u8] {
        &self.own().id
    }

    /// The generation of the host's own participant.
    pub const fn generation(&self) -> u64 {
        self.own().generation
    }

    /// Returns the newest value of one of the host's own keys.
    #[inline]
    pub fn get(&self, key: &[u8]) -> Option<&[u8]> {
        let update = self.own().log.get(key, &self.copies.hasher)?;
        if self.copies.deadlines(&self.env).is_some_and(|all| all.has_expired(update.version)) {
            return None;
        }
        update.value
    }

    /// Returns the newest value of one key from every participant that has this key, as (id, value)
    /// and sorted by id.
    pub fn get_from_all(&self, key: &[u8]) -> Vec<(&[u8], &[u8])> {
        self.get_from_some(key, |_| true)
    }

    /// Like [`get_from_all`](View::get_from_all), but only for the participants whose
    /// [state](Participant::member_state) is alive.
    pub fn get_from_alive(&self, key: &[u8]) -> Vec<(&[u8], &[u8])> {
        self.get_from_some(key, |state| state == MemberState::Alive)
    }

    fn get_from_some(
        &self,
        key: &[u8],
        is_wanted: impl Fn(MemberState) -> bool,
    ) -> Vec<(&[u8], &[u8])> {
        let wanted = self.unsorted_participants().filter(|it| is_wanted(it.member_state()));
        let mut all = Vec::from_iter(wanted.filter_map(|it| Some((it.id(), it.get(key)?))));
        all.sort_unstable_by_key(|(id, _)| *id);
        all
    }

    pub(crate) fn unsorted_participants(&self) -> impl Iterator<Item = Participant<'_>> {
        self.copies.all().map(|(_, copy)| self.copies.participant(&self.env, copy))
    }

    /// Returns the participant with the given id, which can be the host's own. `None` if the host
    /// does not know the participant.
    pub fn participant(&self, id: &[u8]) -> Option<Participant<'_>> {
        self.copy(id).map(|copy| self.copies.participant(&self.env, copy))
    }

    /// All participants that the host knows, sorted by id. This includes the host's own, and those
    /// that left or were evicted.
    ///
    /// Other hosts do not know a participant that has not written anything yet.
    pub fn participants(&self) -> Vec<Participant<'_>> {
        let mut all = Vec::from_iter(self.unsorted_participants());
        all.sort_by(|a, b| a.id().cmp(b.id()));
        all
    }

    /// The host's clock: the time since 1970, which never goes back. `None` before the first
    /// [`Host::tick`](crate::Host::tick).
    pub fn now(&self) -> Option<Duration> {
        self.env.now_ms().map(Duration::from_millis)
    }

    /// The number of participants that the host has forgotten after they left or were evicted. The
    /// host forgets some when there are more of them than
    /// [`Limits::departed`](crate::Limits::departed).
    pub const fn forgotten(&self) -> u64 {
        self.copies.forgotten()
    }

    /// Returns the value of a shared key.
    #[inline]
    pub fn get_shared(&self, key: &[u8]) -> Option<&[u8]> {
        self.shared().value(&self.shared().key(key)?)
    }

    /// All shared keys that have a value, sorted by key.
    pub fn shared_entries(&self) -> Vec<Update<'_>> {
        let mut all = Vec::from_iter(self.shared_below(b""));
        all.sort_unstable_by_key(|entry| entry.key);
        all
    }

    /// The shared keys with a prefix that have a value, in no useful order.
    pub fn shared_below<'a>(&'a self, prefix: &[u8]) -> impl Iterator<Item = Update<'a>> {
        let now = self.shared().now_ms();
        let keys = self.shared().keys().filter(move |(_, copy)| copy.key.starts_with(prefix));
        keys.filter_map(move |(_, copy)| {
            let value = Some(self.shared().value_at(&copy, || now)?);
            Some(Update { version: copy.version, key: copy.key, value })
        })
    }

    /// The number of shared keys that have a value. This visits all keys, which
    /// [`Host::shared_len`](crate::Host::shared_len) does not.
    pub fn shared_len(&self) -> usize {
        self.shared_below(b"").count()
    }

    #[inline]
    pub(crate) const fn shared(&self) -> SharedRef<'_> {
        SharedRef { view: &self.shared, env: &self.env }
    }

    pub(crate) const fn own(&self) -> &Replica {
        self.copies.own()
    }

    pub(crate) const fn own_short(&self) -> ShortId {
        self.copies.own_short()
    }

    /// Returns the copy of the participant with the given id.
    pub(crate) fn copy(&self, id: &[u8]) -> Option<&Replica> {
        self.copies.get(&self.env, id)
    }

    pub(crate) fn settings(&self) -> CopySettings<'_> {
        CopySettings { config: &self.env.config, hasher: &self.copies.hasher }
    }

    /// Sets the hash of a new host's cluster name. Files store only this hash, not the name.
    pub(crate) fn adopt_cluster(&mut self, cluster: u64) {
        self.env.cluster = cluster;
        self.copies.adopt_cluster(&self.env);
    }

    /// The current uptime and wall time. Without a time source, the times of the last tick.
    pub(crate) fn moment(&self) -> Moment {
        self.copies.senders.moment(&self.env)
    }

    /// Whether the host asks its peers for all keys. If not, its copies lack entries, so it must
    /// send neither them nor their checksums.
    pub(crate) const fn has_whole_copies(&self) -> bool {
        self.own_scope.is_none()
    }

    /// Whether a peer that gets this map must be told that its owner is not known to be alive. A
    /// node says so of an owner that it knows only from a stored file. A host that gossips in
    /// datagrams also says so of a failed member.
    pub(crate) fn is_unheard(&self, held: &Held<'_>) -> bool {
        let Held::Map(copy) = held else { return false };
        match copy.extras.member_state {
            MemberState::Alive => false,
            state if self.env.is_node() => state == MemberState::Suspect,
            _ => copy.log.card(&self.copies.hasher).is_some(),
        }
    }

    /// The fields that identify this host as the sender in the header of its messages.
    #[inline]
    pub(crate) fn sender(&self) -> Sender<'_> {
        Sender {
            id: &self.own().id,
            short: self.own_short(),
            generation: self.own().generation,
            nonce: self.env.nonce,
        }
    }

    /// Iterates over the copies of all other participants, and then over the shared keys.
    pub(crate) fn all_others(&self) -> impl Iterator<Item = (ShortId, Held<'_>)> {
        let maps = self.copies.others().map(|(short, copy)| (short, Held::Map(copy)));
        maps.chain(self.shared().keys().map(|(short, key)| (short, Held::Key(key))))
    }

    /// Returns the participant or the shared key with the given short id. No two have the same.
    #[inline]
    pub(crate) fn held(&self, short: ShortId) -> Option<Held<'_>> {
        match self.copies.at(short) {
            Some(copy) => Some(Held::Map(copy)),
            None => self.for_peer(self.shared.get(short)?).map(Held::Key),
        }
    }

    /// Returns a shared key, unless the peer has asked only for others.
    #[inline]
    fn for_peer<'a>(&self, key: SharedKey<'a>) -> Option<SharedKey<'a>> {
        self.peer_scope.as_ref().is_none_or(|scope| scope.has(key.key)).then_some(key)
    }

    /// Returns the partly received update of a participant or of a shared key.
    pub(crate) fn partial(&self, short: ShortId) -> Option<&PartialUpdate> {
        let of_map = self.copies.at(short).and_then(|copy| copy.extras.partial.as_deref());
        of_map.or_else(|| self.shared.partial(short))
    }

    /// The number of participants that the host knows, its own included.
    pub const fn count(&self) -> usize {
        self.copies.count()
    }

    /// The number of participants and shared keys that the host knows.
    pub const fn held_count(&self) -> usize {
        self.count() + self.shared.len()
    }

    /// Returns the short id of a random participant or shared key.
    pub(crate) fn random(&self, rng: &mut Rng) -> ShortId {
        let at = random::below(rng, self.held_count());
        let short = match at.checked_sub(self.count()) {
            None => self.copies.nth(at),
            Some(at) => self.shared.nth(at),
        };
        short.unwrap_or(0)
    }

    /// Returns the copies of participants in `range`, in ascending order from its start, wrapping
    /// from the highest short id to 0.
    pub(crate) fn participants_in(
        &self,
        range: Range,
    ) -> impl Iterator<Item = (ShortId, &Replica)> {
        around(range, |first, last| self.copies.between(first, last))
    }

    /// Like [`participants_in`](View::participants_in), but includes shared keys.
    pub(crate) fn in_range(&self, range: Range) -> impl Iterator<Item = (ShortId, Held<'_>)> {
        let [lowest, highest] = match &self.peer_scope {
            Some(Scope::Key(key)) => [shared_short_id(self.env.cluster, key); 2],
            _ => [0, ShortId::MAX],
        };
        let store = self.peer_keys.as_ref().unwrap_or(&self.shared);
        around(range, move |first, last| {
            let keys = store.range(first.max(lowest), last.min(highest));
            let keys = keys.filter_map(|(short, key)| Some((short, self.for_peer(key)?)));
            merge(self.copies.between(first, last), keys)
        })
    }

    /// Returns the view from which to answer a visitor. Rounds see only the shared keys of `scope`
    /// in it. The view gets a sketch only if `needs_sketch`, because that takes a pass over keys.
    pub(crate) fn narrowed(&self, scope: Scope, needs_sketch: bool) -> View {
        let peer_keys = match scope {
            Scope::Key(_) => None,
            _ => self.shared.select(self.env.cluster, |key| scope.has(key)),
        };
        let view = View { peer_scope: Some(scope), peer_keys, ..self.clone() };
        let others = view.in_range(Range::COMPLETE).filter(|(short, _)| *short != self.own_short());
        let full_sketch = needs_sketch.then(|| self.sketch_of(others));
        View { summary: Summary { full_sketch, ..view.summary }, ..view }
    }

    /// Builds the largest sketch, and keeps it up to date from now on. A *sketch* sums all versions
    /// into cells, which hosts subtract to find their differences. Small clusters never need one.
    pub(crate) fn track_full_sketch(&mut self) {
        if self.summary.full_sketch.is_none() {
            self.summary.full_sketch = Some(self.sketch_of(self.all_others()));
        }
    }

    fn sketch_of<'a>(&self, copies: impl Iterator<Item = (ShortId, Held<'a>)>) -> Arc<FullSketch> {
        let mut sketch = FullSketch::new(self.env.cluster);
        copies.for_each(|(short, copy)| sketch.change(short, (0, 0), copy.numbers()));
        Arc::new(sketch)
    }

    /// Returns the full sketch, and a sketch of the host's whole state with `size` cells. Returns
    /// `None` before [`track_full_sketch`](View::track_full_sketch) is called.
    pub(crate) fn sketch(&self, size: usize) -> Option<(&FullSketch, Vec<Cell>)> {
        let full_sketch = self.summary.full_sketch.as_deref()?;
        Some((full_sketch, full_sketch.sketch(size, self.own_short(), self.own().numbers())))
    }

    /// The [`sketch`](View::sketch) with one cell. Hosts with equal states have equal cells.
    pub(crate) fn cell(&self) -> Option<Cell> {
        self.sketch(1)?.1.first().copied()
    }

    /// Whether the time `now` lies too far before this host's start. Generations encode start
    /// times, so a host with that clock would refuse its peers' generations as too far ahead.
    pub(crate) fn is_too_early(&self, now: Duration) -> bool {
        let started = Duration::from_millis(self.generation() >> 16);
        self.env.config.generation_ahead.is_some_and(|ahead| started > now.saturating_add(ahead))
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
    let mut maps = maps.peekable();
    let mut keys = keys.peekable();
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
            .field("id", &format_args!("{}", self.own().id.escape_ascii()))
            .field("generation", &self.own().generation)
            .field("max_version", &self.own().max_version)
            .field("participants", &self.count())
            .finish_non_exhaustive()
    }
}
