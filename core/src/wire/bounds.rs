//! The limits of the wire format.

/// The minimum budget (size limit) of a message, in bytes. A header and a small update always fit,
/// even if both contain an id of the maximum length, so every round can make progress.
pub const MIN_BUDGET: usize = 512;

/// The maximum length of a participant id, in bytes.
pub const MAX_ID_BYTES: usize = 128;

/// The maximum generation. Generations are encoded as varints, which are below 2⁶³.
pub(crate) const MAX_GENERATION: u64 = (1 << 63) - 1;

/// The maximum version. It is low enough that sums and differences of a few versions fit in 63
/// bits.
pub(crate) const MAX_VERSION: u64 = (1 << 60) - 1;

/// The sentinel that replaces the version of an evicted participant. It is greater than every
/// version, so an eviction compares as newer than any update of the same generation.
pub(crate) const EVICTED: u64 = MAX_VERSION + 1;

/// The usual limit on the bytes of a message on a stream. More data takes several messages.
pub(crate) const MAX_STREAM_MESSAGE: usize = 256 << 10;

/// The limit on a message between two nodes. It exceeds what TCP keeps in flight by default.
pub(crate) const MAX_LONG_MESSAGE: usize = 8 << 20;
