//! The options of a host, and its limits.

use alloc::vec::Vec;
use core::time::Duration;

use crate::error::{Error, Limit};
use crate::seal::{SEAL_LEN, Secret};
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::entry::Op;

/// The numbers that tell one process from another. The core has no clock and no source of
/// randomness, so the program provides them.
///
/// The crate `plasmid` draws all three from the system. Programs that use the core alone must do
/// the same, because two processes with equal numbers can overwrite each other's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Process {
    /// The generation in which the participant starts, below 2⁶³. It must grow each time the
    /// participant starts without its earlier state, because a newer generation replaces the older
    /// copy everywhere. Use the milliseconds since 1970 × 2¹⁶, plus 16 random bits.
    pub generation: u64,
    /// A random number. It tells a message of this process that came back from a message of
    /// another process with the same id.
    pub nonce: u64,
    /// The seed of every random choice in the host. With the same seed and the same calls, a host
    /// makes the same messages, on all machines with the same word size.
    pub seed: u64,
}

/// The options of a [`Host`](crate::Host).
#[derive(Clone, Debug)]
pub struct Config {
    /// The name of the cluster. A host refuses messages from other clusters.
    pub cluster: Vec<u8>,
    /// Which updates are kept. Default: all of them, until the owner compacts its map.
    pub state: LocalState,
    /// Which updates go first when a message cannot hold all of them. Default:
    /// [`Ordering::Depth`].
    pub ordering: Ordering,
    /// How the host describes what it holds. Default: [`Digests::Smallest`].
    pub digests: Digests,
    /// How large messages on streams are compressed. Default: not at all.
    ///
    /// Do not compress if strangers can choose some of the values, such as names of users. The size
    /// of a sealed message then shows them whether another value in it is like theirs.
    pub compression: Option<Compression>,
    /// The secrets that the hosts of the cluster share. Default: none.
    ///
    /// The host seals its messages with the first secret, and opens messages that were sealed with
    /// any of them. It refuses all other messages, and never answers them.
    /// [`Host::set_secrets`](crate::Host::set_secrets) changes the secrets while the host runs.
    pub secrets: Vec<Secret>,
    /// Whether a host with secrets also accepts messages that are not sealed. Its answers to them
    /// are not sealed either, so strangers can still read and write everything. Default: `false`.
    /// Use this while a running cluster begins to use secrets.
    pub accept_unsealed: bool,
    /// Whether the host answers a datagram with at most three times its bytes. Otherwise anybody
    /// who can send datagrams in the name of others could flood them with large answers. Default:
    /// `true`.
    ///
    /// A message is a datagram if its budget is at most 65,535 bytes. All hosts of the cluster must
    /// have the same value. If it is `true`, they pad the datagrams that ask for something, at most
    /// to a third of their budget, and do not answer shorter ones.
    pub pad_datagrams: bool,
    /// Whether the host compacts its own map by itself. Default: `true`.
    ///
    /// The host compacts when replaced values and tombstones take more than half of the map and
    /// more than 4 KiB. It keeps what some present peer has not acknowledged, until the replaced
    /// bytes are four times the others.
    pub auto_compact: bool,
    /// With `auto_compact`, the host also removes its tombstones when they are this old. `None`
    /// keeps them. Default: an hour.
    pub tombstone_age: Option<Duration>,
    /// The host evicts participants that nobody has heard of for this long. Default: `None`, which
    /// evicts nobody.
    ///
    /// This needs a clock that is set at least four times in that period ([`Host::tick`]). Only
    /// time in which this process ran counts. Hosts take turns, so it can take up to twice as long,
    /// and four times as long if many participants are silent. News about one of N hosts is about
    /// N/4 rounds old, so choose a period of many times that.
    ///
    /// If a participant was stopped on purpose ([`Host::mark`](crate::Host::mark)), the period is
    /// 24 times as long.
    ///
    /// [`Host::tick`]: crate::Host::tick
    pub evict_after: Option<Duration>,
    /// The host refuses generations that are further ahead of its clock than this. They come from a
    /// broken clock or from damaged memory, and no honest generation could replace them. Default: a
    /// year.
    ///
    /// If a host with a file was started while its own clock was years ahead, its peers refuse it.
    /// Then start it with a new file.
    ///
    /// With `None`, or without a clock ([`Host::tick`](crate::Host::tick)), the host refuses only
    /// generations from after the year 4199.
    pub generation_ahead: Option<Duration>,
    /// The limits of the host.
    pub limits: Limits,
    /// The number of deleted shared keys that a host remembers, and of keys with an end. All hosts
    /// must remember the same, so only tests change this.
    #[doc(hidden)]
    pub remembered: usize,
    /// The bits of a hash in the version of a shared key. Only tests change this.
    #[doc(hidden)]
    pub hash_bits: u32,
}

impl Default for Config {
    fn default() -> Self {
        Config {
            cluster: Vec::new(),
            state: LocalState::default(),
            ordering: Ordering::default(),
            digests: Digests::default(),
            compression: None,
            secrets: Vec::new(),
            accept_unsealed: false,
            pad_datagrams: true,
            auto_compact: true,
            tombstone_age: Some(Duration::from_secs(3600)),
            evict_after: None,
            generation_ahead: Some(Duration::from_secs(365 * 24 * 3600)),
            limits: Limits::default(),
            remembered: 65_536,
            hash_bits: 18,
        }
    }
}

/// Which updates a host keeps, of its own map and of the copies of others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LocalState {
    /// `true` keeps and sends replaced values too. `false` keeps and sends only the newest value of
    /// each key. Default: `true`.
    pub history: bool,
}

impl Default for LocalState {
    fn default() -> Self {
        LocalState { history: true }
    }
}

/// Which updates go first when a message cannot hold all of them. The paper calls these orders
/// "scuttle-depth" and "scuttle-breadth" (§3).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Ordering {
    /// All updates of the participant with the most pending updates go first. Ties are broken at
    /// random.
    #[default]
    Depth,
    /// The oldest pending update of every participant goes first, then the second oldest, and so
    /// on. The participants are shuffled each time.
    Breadth,
}

/// How a host describes what it holds. Every host understands both forms.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Digests {
    /// As a digest or as a sketch, whichever is smaller. A sketch grows with the number of
    /// differences, not with the number of participants.
    #[default]
    Smallest,
    /// Always as a digest. It grows with the number of participants.
    Plain,
    /// As a sketch whenever one fits, even if a digest is smaller. This serves tests.
    Sketch,
}

/// The functions that compress large messages on streams. Both ends must use Zstandard (RFC 8878).
///
/// The core has no such functions, because they need a C compiler. The crate `plasmid` provides
/// them.
#[derive(Clone, Copy, Debug)]
pub struct Compression {
    /// Compresses a message. `None`: the message stays as it is.
    pub compress: fn(&[u8]) -> Option<Vec<u8>>,
    /// Returns the message that was compressed. `None`: the bytes are damaged, or the message does
    /// not have exactly the given length. The function never allocates more than that.
    pub decompress: fn(&[u8], usize) -> Option<Vec<u8>>,
}

/// The limits of a host.
///
/// A write that crosses a limit is refused with [`Error::Limit`]. When a *peer* sends an update
/// that crosses one, the host applies the updates before it, and counts the rest as skipped
/// ([`Host::skipped`](crate::Host::skipped)). The other participants of the message are not
/// affected.
///
/// Peers do not know these limits, so they offer refused updates again. Give all hosts of a cluster
/// the same limits. Otherwise, with [`Ordering::Depth`] and small budgets, a large refused backlog
/// can keep taking the room of other updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The bytes of a key. Default: 1,024. Maximum: 65,535.
    pub key_bytes: u64,
    /// The bytes of a value. Default: 1 MiB. Maximum: 256 MiB. A value that does not fit into one
    /// message is sent in pieces.
    pub value_bytes: u64,
    /// The bytes of the largest datagram, and of the largest update. Default: 16 MiB. From 512
    /// bytes to 256 MiB. It bounds the memory that one message of a peer can claim.
    pub message_bytes: u64,
    /// The participants that are present at the same time, this host included. Default: 65,536.
    /// Maximum: 2³²−1. If there are more, a participant that calls this host takes the place of one
    /// that has been silent for a minute.
    pub participants: u64,
    /// The keys of one participant. Default: 131,072. Maximum: 2³¹−1.
    pub keys_per_participant: u64,
    /// The memory that the updates of one participant take, replaced values included. Default: 256
    /// MiB. Maximum: 1 GiB. An update takes about 35 bytes more than its key and its value.
    /// Tombstones of existing keys are accepted beyond this limit.
    ///
    /// A full copy that catches up after a missed compaction drops values that its owner has
    /// replaced. Their keys are missing until the new values have arrived.
    pub participant_bytes: u64,
    /// The memory that the copies of all other participants and the shared keys take together.
    /// Default: 1 GiB. The host's own map does not count, so no peer can take the room for it.
    /// Deleted shared keys do not count either. They take at most 33 MB.
    pub state_bytes: u64,
    /// The number of participants that left or were evicted and that the host remembers. Default:
    /// 16,384. As long as one is remembered, no peer can bring it back. If there are more, the host
    /// forgets those of the lowest generations ([`View::forgotten`](crate::View::forgotten)).
    ///
    /// Give all hosts of a cluster the same number. Otherwise hosts with a higher number keep
    /// announcing participants that others have forgotten.
    pub departed: u64,
    /// The bytes of unfinished updates that arrive in pieces, of all participants together.
    /// Default: 64 MiB. A piece that finds no room counts as skipped, and is sent again.
    pub fragment_bytes: u64,
    /// The shared keys that have a value and no time to live. Default: 65,536. With small values,
    /// they take about 20 MB. The host refuses to add another one, but it accepts more from other
    /// hosts, up to `state_bytes`. Otherwise hosts would not agree on what the map contains.
    pub shared_keys: u64,
    /// The number of changes that the host remembers for readers of
    /// [`Host::changes`](crate::Host::changes). Default: 65,536, which take about 40 bytes each. A
    /// reader that comes back later than that gets all keys of every participant that changed.
    pub change_records: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Limits {
            key_bytes: 1024,
            value_bytes: 1 << 20,
            message_bytes: 16 << 20,
            participants: 65_536,
            keys_per_participant: 131_072,
            participant_bytes: 256 << 20,
            state_bytes: 1 << 30,
            departed: 16_384,
            fragment_bytes: 64 << 20,
            shared_keys: 65_536,
            change_records: 65_536,
        }
    }
}

impl Limits {
    /// Refuse the change of a key if the key or its value is too large.
    pub(crate) fn check_op(&self, op: Op<'_>) -> Result<(), Error> {
        Limit::KeyBytes.check(op.key.len() as u64, 1, self.key_bytes)?;
        let value = op.value.unwrap_or_default();
        Limit::ValueBytes.check(value.len() as u64, 0, self.value_bytes)
    }
}

impl Config {
    /// Refuse limits that the wire format or the storage cannot honour.
    pub(crate) fn validate(&self) -> Result<(), Error> {
        let limits = &self.limits;
        let check = |limit: Limit, value, min| limit.check(value, min, limit.ceiling());
        check(Limit::KeyBytes, limits.key_bytes, 1)?;
        check(Limit::MessageBytes, limits.message_bytes, (MIN_BUDGET + self.seal_len()) as u64)?;
        check(Limit::ValueBytes, limits.value_bytes, 0)?;
        check(Limit::Participants, limits.participants, 1)?;
        check(Limit::KeysPerParticipant, limits.keys_per_participant, 1)?;
        check(Limit::Departed, limits.departed, 0)?;
        check(Limit::ChangeRecords, limits.change_records, 0)?;
        check(Limit::ParticipantBytes, limits.participant_bytes, 1)
    }

    /// The bytes that sealing adds to each message of the host.
    pub(crate) const fn seal_len(&self) -> usize {
        if self.secrets.is_empty() { 0 } else { SEAL_LEN }
    }
}

/// A duration in whole milliseconds, the unit of the host's clock.
pub(crate) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
