//! The options of a host, and its limits.

use alloc::vec::Vec;
use core::time::Duration;

use crate::error::{Error, Limit};
use crate::seal::{SEAL_LEN, Secret};
use crate::wire::bounds::MIN_BUDGET;
use crate::wire::entry::Op;

/// The numbers that distinguish one process from another. The program provides them, because the
/// core has no clock and no source of randomness.
///
/// The `plasmid` crate gets all three from the operating system. Programs that use the core alone
/// must do the same, because two processes with equal numbers can overwrite each other's state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Process {
    /// The generation in which the participant starts, below 2⁶³. It must grow each time the
    /// participant starts without its earlier state, because a newer generation replaces the older
    /// copy everywhere. Use the milliseconds since 1970 × 2¹⁶, plus 16 random bits.
    pub generation: u64,
    /// A random number that is included in every message. It lets the host distinguish an echo of
    /// its own message from a message of another process with the same id.
    pub nonce: u64,
    /// The seed of every random choice in the host. With the same seed and the same calls, a host
    /// produces the same messages on all machines.
    pub seed: u64,
}

/// The options of a [`Host`](crate::Host).
#[derive(Clone, Debug)]
pub struct Config {
    /// The name of the cluster. A host refuses messages from other clusters.
    pub cluster: Vec<u8>,
    /// Whether replaced values are kept. Default: they are kept until their owner compacts its map.
    pub state: LocalState,
    /// Which updates go first when a message cannot hold all of them. Default:
    /// [`Ordering::Depth`].
    pub ordering: Ordering,
    /// Whether the host summarizes its state for peers as a digest or as a sketch. Default:
    /// [`Digests::Smallest`].
    pub digests: Digests,
    /// The compression for large messages on streams. Default: none.
    ///
    /// Do not enable compression if attackers can choose some of the values, such as user names.
    /// The size of a sealed message then reveals whether it contains another value similar to
    /// theirs.
    pub compression: Option<Compression>,
    /// The secrets that the hosts of the cluster share. Default: none.
    ///
    /// The host seals (encrypts) its messages with the first secret, and opens messages that were
    /// sealed with any of them. It refuses all other messages, and never answers them.
    /// [`Host::set_secrets`](crate::Host::set_secrets) changes the secrets while the host runs.
    pub secrets: Vec<Secret>,
    /// Whether a host with secrets also accepts messages that are not sealed. Its answers to them
    /// are not sealed either, so strangers can still read and write everything. Default: `false`.
    /// Enable this while you introduce secrets in a running cluster.
    pub accept_unsealed: bool,
    /// Whether the answer to a datagram is limited to three times the size of that datagram. This
    /// prevents amplification attacks, in which a forged sender address directs large answers at a
    /// victim. Default: `true`.
    ///
    /// A message counts as a datagram if its size limit, the *budget*, is at most 65,535 bytes.
    /// With this option, hosts pad each request (to a third of the budget at most) to allow a large
    /// enough answer, and do not answer requests that are too short. So all hosts of a cluster must
    /// use the same setting.
    pub pad_datagrams: bool,
    /// Whether the host compacts its own map automatically. Default: `true`.
    ///
    /// The host compacts when replaced values and tombstones use more than half of the map and more
    /// than 4 KiB. It keeps the ones whose versions a present peer has not acknowledged yet, unless
    /// the removable data has grown to four times the live data.
    pub auto_compact: bool,
    /// With `auto_compact`, the host also removes its tombstones when they are this old. `None`
    /// keeps them. Default: an hour.
    pub tombstone_age: Option<Duration>,
    /// The period without a sign of life after which the host evicts a participant. Default:
    /// `None`, which disables automatic eviction.
    ///
    /// The program must call [`Host::tick`] at least four times per period. Time during which this
    /// process was paused does not count. Hosts stagger their evictions, so an eviction can take up
    /// to two periods, or four if many participants are silent. In a cluster of N hosts, a
    /// participant's latest known sign of life is about N/4 rounds old, so choose a period many
    /// times longer than that.
    ///
    /// If a participant was stopped on purpose ([`Host::mark`](crate::Host::mark)), the period is
    /// 24 times as long.
    ///
    /// [`Host::tick`]: crate::Host::tick
    pub evict_after: Option<Duration>,
    /// The maximum time by which a generation, or a write of a shared key, may be ahead of the
    /// host's clock. The host refuses later ones: they come from a broken clock or corrupt memory,
    /// and a host with a correct clock could never replace them. Default: a year.
    ///
    /// If a host with a file was started while its own clock was years ahead, its peers refuse it.
    /// To recover, restart it with a new file.
    ///
    /// With `None`, or without a clock ([`Host::tick`](crate::Host::tick)), the host refuses only
    /// generations from after the year 4199, and writes of shared keys from about 2108 on.
    pub generation_ahead: Option<Duration>,
    /// The limits of the host.
    pub limits: Limits,
    /// The number of deleted shared keys that a host remembers. It remembers as many keys with a
    /// TTL after they have expired. All hosts must agree on it, so only tests change it.
    #[doc(hidden)]
    pub remembered: usize,
    /// The number of hash bits in the version of a shared key. Only tests change it.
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

/// The retention of updates, in the host's own map and in its copies of other maps.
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

/// Which updates go first when a message cannot hold all of them. The Scuttlebutt paper calls these
/// orders "scuttle-depth" and "scuttle-breadth" (§3).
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

/// The form in which a host summarizes its state for peers. Every host can read both digests and
/// sketches.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Digests {
    /// As a digest or as a sketch, whichever is smaller. A sketch sums all versions into a few
    /// cells. It grows with the number of differences, not with the number of participants.
    #[default]
    Smallest,
    /// Always as a digest, which lists the version of each participant and grows with their number.
    Plain,
    /// As a sketch whenever one fits, even if a digest is smaller. For tests.
    Sketch,
}

/// The functions that compress large messages on streams. Both ends must use Zstandard (RFC 8878).
///
/// The core does not implement them, because Zstandard needs a C compiler. The `plasmid` crate
/// provides them.
#[derive(Clone, Copy, Debug)]
pub struct Compression {
    /// Compresses a message. Returns `None` to send it uncompressed.
    pub compress: fn(&[u8]) -> Option<Vec<u8>>,
    /// Decompresses a message, given its original length. Returns `None` if the bytes are corrupt
    /// or the result has another length. Must not allocate more than that length.
    pub decompress: fn(&[u8], usize) -> Option<Vec<u8>>,
}

/// The limits of a host.
///
/// A write that exceeds a limit is refused with [`Error::Limit`]. When a *peer* sends an update
/// that exceeds one, the host applies the updates before it, and counts the rest as skipped
/// ([`Host::skipped`](crate::Host::skipped)). The other participants of the message are not
/// affected.
///
/// Peers do not know these limits, so they offer refused updates again. Give all hosts of a cluster
/// the same limits. Otherwise, with [`Ordering::Depth`] and small budgets, a large refused backlog
/// can permanently crowd out other updates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The maximum length of a key, in bytes. Default: 1,024. Maximum: 65,535.
    pub key_bytes: u64,
    /// The maximum length of a value, in bytes. Default: 1 MiB. Maximum: 256 MiB. A value that does
    /// not fit into one message is sent in fragments.
    pub value_bytes: u64,
    /// The maximum size of a datagram and of a single update, in bytes. It bounds the memory that
    /// one received message can use. Default: 16 MiB. Range: 512 bytes to 256 MiB.
    pub message_bytes: u64,
    /// The maximum number of present participants, including this host. Default: 65,536. Maximum:
    /// 2³²−1. At the limit, a new participant that contacts this host directly replaces one that
    /// has been silent for a minute.
    pub participants: u64,
    /// The maximum number of keys per participant. Default: 131,072. Maximum: 2³¹−1.
    pub keys_per_participant: u64,
    /// The maximum memory for the updates of one participant, including replaced values. Default:
    /// 256 MiB. Maximum: 1 GiB. An update uses about 35 bytes in addition to its key and value.
    /// Tombstones of existing keys are accepted beyond this limit.
    ///
    /// If a copy reaches this limit while it catches up after a missed compaction, it drops the
    /// values that its owner has replaced. Their keys are missing until the new values have
    /// arrived.
    pub participant_bytes: u64,
    /// The maximum total memory for the copies of other participants and for shared keys. Default:
    /// 1 GiB. The host's own map does not count, so peers cannot use up its space. Deleted shared
    /// keys do not count either.
    pub state_bytes: u64,
    /// The maximum number of departed (left or evicted) participants that the host remembers.
    /// Default: 16,384. While a participant is remembered, outdated peers cannot bring it back.
    /// Above the limit, the host forgets those with the lowest generations
    /// ([`View::forgotten`](crate::View::forgotten)).
    ///
    /// Give all hosts of a cluster the same number. Otherwise hosts with a higher number keep
    /// announcing participants that others have forgotten.
    pub departed: u64,
    /// The maximum total memory for reassembling updates that arrive in fragments. Default: 64 MiB.
    /// A fragment that does not fit counts as skipped, and is sent again later.
    pub fragment_bytes: u64,
    /// The maximum number of shared keys that have a value and no TTL. Default: 65,536, which use
    /// about 20 MB with small values. The limit applies only to this host's writes. Keys from other
    /// hosts are accepted up to `state_bytes`, because hosts would otherwise disagree about the
    /// map.
    pub shared_keys: u64,
    /// The maximum number of shared keys whose TTL has not ended, deleted or not. Default: 65,536.
    /// Like `shared_keys`, it applies only to this host's writes. It never refuses a total.
    pub ttl_keys: u64,
    /// The number of changes that the host remembers for readers of
    /// [`Host::changes`](crate::Host::changes). Default: 65,536, which use about 40 bytes each. A
    /// reader that falls further behind gets all keys of every participant that changed.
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
            ttl_keys: 65_536,
            change_records: 65_536,
        }
    }
}

impl Limits {
    /// Checks the lengths of the key and the value against the limits.
    pub(crate) fn check_op(&self, op: Op<'_>) -> Result<(), Error> {
        Limit::KeyBytes.check(op.key.len() as u64, 1, self.key_bytes)?;
        let value = op.value.unwrap_or_default();
        Limit::ValueBytes.check(value.len() as u64, 0, self.value_bytes)
    }
}

impl Config {
    /// Checks that each limit is in the range that the wire format and the storage support.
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

    /// The number of bytes that sealing adds to each message of the host.
    pub(crate) const fn seal_len(&self) -> usize {
        if self.secrets.is_empty() { 0 } else { SEAL_LEN }
    }
}

/// Converts a duration to whole milliseconds, the unit of the host's clock. Saturates on overflow.
pub(crate) fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
