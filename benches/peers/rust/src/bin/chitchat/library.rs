//! What the benchmark needs of a library.

use anyhow::Result;

/// The keys of each participant that has a [`Library::Writer`].
pub(crate) const WRITER_KEYS: usize = 10;

/// The options of plasmid in a case. chitchat has no history, and always compresses its datagrams.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Variant {
    Plain,
    NoHistory,
    /// Messages are limited like those of chitchat.
    Datagrams,
    /// The initiator pulls, on a compressed stream.
    Compressed,
    /// Compressed rounds in both directions, without history, and with equal generations.
    LikeChitchat,
}

/// One host of a library. Hosts and other participants have their ids from their numbers.
pub(crate) trait Library: Sized {
    /// The unmeasured and the measured rounds of a run with a steady rate of changes.
    const WARM_UP: usize;
    const MEASURED: usize;

    /// The source of one participant's changes.
    type Writer;

    /// Starts hosts with the numbers from `first` on. They do not know each other.
    fn start<const N: usize>(first: usize, variant: Variant) -> [Self; N];

    /// Gives each host copies of `participants` maps, each with `keys` values of `len` bytes.
    fn preload(hosts: &mut [Self], participants: usize, keys: usize, len: usize) -> Result<()>;

    fn writer(participant: usize) -> Result<Self::Writer>;

    /// Changes the first key of a preloaded participant, and tells only this host.
    fn learn(&mut self, writer: &mut Self::Writer, value: String) -> Result<()>;

    /// Sets own keys, one at a time.
    fn set<'a>(&mut self, entries: impl IntoIterator<Item = (&'a String, &'a String)>);

    /// Initiates a round, and returns the bytes of both directions.
    fn round(&mut self, other: &mut Self) -> Result<usize>;

    fn version(&self, participant: usize) -> Option<u64>;

    /// The number of entries in the maps of all participants.
    fn entry_count(&self) -> usize;
}
