//! Snapshots: a whole host serialized into one byte string.
//!
//! `Snapshot := "plasmid" <version (Byte = 1)> <cluster (U64)> <now (Byte, Varint)>
//! <count (Varint)> <Copy>+ <Expiry> <crc>`. The first copy is the host's own.
//!
//! The byte of `now` is 1 if the host has a clock, and otherwise both of its numbers are 0. The
//! ledger and the deadlines of other maps have the form of copies, and come last among them.
//! `Expiry := <count> (<version> <deadline>)*` has the deadlines of the host's own values, by
//! ascending version. `crc` is the CRC-32C of all preceding bytes, in little-endian order.

use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::config::{Config, Process};
use crate::error::Error;
use crate::feed::Feed;
use crate::ground::clock::Clock;
use crate::host::Host;
use crate::maps::expiry::Expiry;
use crate::persist::adopt::{adopt, adopt_own};
use crate::persist::saving::stored_view;
use crate::records::deadlines::stored_deadlines;
use crate::records::stored::Stored;
use crate::state::view::View;
use crate::wire::bounds::MAX_GENERATION;
use crate::wire::checksum::crc32c;
use crate::wire::reader::Reader;
use crate::wire::varint;

const MAGIC: &[u8] = b"plasmid\x01";

/// Returns whether `bytes` start with the magic number of a snapshot.
pub fn is_snapshot(bytes: &[u8]) -> bool {
    bytes.starts_with(MAGIC)
}

/// Like [`Host::snapshot`], for a view that [`stored_view`] has returned.
pub fn snapshot(view: &View) -> Vec<u8> {
    let now_ms = view.env.now_ms();
    let mut out = MAGIC.to_vec();
    out.extend_from_slice(&view.env.cluster.to_be_bytes());
    out.push(u8::from(now_ms.is_some()));
    varint::put(&mut out, now_ms.unwrap_or(0).min(MAX_GENERATION));
    let deadlines = view.copies.others().filter_map(|(at, copy)| stored_deadlines(at, copy, 0));
    let last = Vec::from_iter(deadlines.chain(view.shared().stored_ledger(None)));
    varint::put(&mut out, (1 + view.all_others().count() + last.len()) as u64);
    view.own().put(&mut out);
    view.all_others().for_each(|(_, copy)| copy.put(&mut out));
    out.extend(last.concat());
    view.copies.expiry.put(&mut out);
    let crc = crc32c(&out);
    out.extend_from_slice(&crc.to_le_bytes());
    out
}

/// Like [`Host::restore`], but ignores the name of the cluster in `config`.
///
/// # Errors
///
/// The same as for [`Host::restore`].
pub fn restore_any_cluster(bytes: &[u8], process: Process, config: Config) -> Result<Host, Error> {
    Host::restore_from(bytes, process, config, true)
}

const MALFORMED: Error = Error::Malformed("the bytes are not a whole snapshot");

impl Host {
    /// Serializes the host: its own map, its copies of all other maps, the deadlines and the clock.
    ///
    /// A snapshot omits state that a restored host learns again: which participants are alive,
    /// which versions its peers have acknowledged, and partly received updates. Cursors of the
    /// change feed are not valid for the restored host.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = |nonce| Process { generation: 1, nonce, seed: nonce };
    /// let mut host = Host::new(b"a", process(1), Config::default())?;
    /// host.set(b"color", b"red")?;
    /// let bytes = host.snapshot();
    ///
    /// let restored = Host::restore(&bytes, process(2), Config::default())?;
    /// assert_eq!(restored.get(b"color"), Some(&b"red"[..]));
    /// assert!(restored.generation() > host.generation());
    /// # Ok(())
    /// # }
    /// ```
    pub fn snapshot(&self) -> Vec<u8> {
        snapshot(&stored_view(self))
    }

    /// Creates a host from a [`snapshot`](Host::snapshot), with the id stored in the snapshot.
    ///
    /// The host starts a generation above that of the snapshot, and not below that of `process`.
    /// Peers may hold changes made after the snapshot, and the restored host would otherwise reuse
    /// their versions in the same generation.
    ///
    /// # Errors
    ///
    /// [`Error::Malformed`] if the bytes are not a whole snapshot, [`Error::Foreign`] if it comes
    /// from another cluster, and otherwise the same as for [`Host::new`]. The limits in `config`
    /// apply only to later changes.
    pub fn restore(snapshot: &[u8], process: Process, config: Config) -> Result<Host, Error> {
        Host::restore_from(snapshot, process, config, false)
    }

    fn restore_from(
        snapshot: &[u8],
        process: Process,
        config: Config,
        is_any_cluster: bool,
    ) -> Result<Host, Error> {
        let (body, crc) = snapshot.split_last_chunk::<4>().ok_or(MALFORMED)?;
        if crc32c(body) != u32::from_le_bytes(*crc) {
            return Err(MALFORMED);
        }
        let mut reader = Reader::new(body.strip_prefix(MAGIC).ok_or(MALFORMED)?);
        let cluster = reader.u64()?;
        let has_clock = reader.byte()?;
        let now_ms = reader.varint()?;
        let count = reader.varint()?;
        let mut host = Host::new(Reader::new(reader.rest()).id()?, process, config)?;
        if is_any_cluster {
            host.data.state.view.adopt_cluster(cluster);
        }
        let Stored::Map(own) = Stored::read(&mut reader, host.data.state.settings())? else {
            return Err(MALFORMED);
        };
        if cluster != host.data.state.env.cluster {
            return Err(Error::Foreign);
        }
        if has_clock > 1 || (has_clock == 0 && now_ms > 0) {
            return Err(MALFORMED);
        }
        let clock = Clock::first(now_ms);
        host.data.state.view.env.clock = (has_clock == 1).then_some(clock);
        adopt_own(&mut host.data.state, own)?;
        host.renew()?;
        host.data
            .state
            .copies_mut()
            .change_own(|own, _| own.generation = own.generation.max(process.generation));
        host.feed = Feed::new(host.view());
        // Find duplicates by this list. The host can write keys while it loads, to repair totals.
        let mut shorts = Vec::from([host.view().own_short()]);
        for _ in 1..count {
            let stored = Stored::read(&mut reader, host.data.state.settings())?;
            shorts.extend(stored.name(cluster).map(|(short, _)| short));
            adopt(&mut host.data, stored)?;
            host.pass_on();
        }
        shorts.sort_unstable();
        if shorts.windows(2).any(|pair| pair[0] == pair[1]) {
            return Err(MALFORMED);
        }
        let max_version = host.data.state.own().max_version;
        host.data.state.view.copies.expiry = Arc::new(Expiry::read(&mut reader, max_version)?);
        host.take_over(None);
        if reader.is_empty() { Ok(host) } else { Err(MALFORMED) }
    }

    /// Marks the restored clock as outdated, so that TTLs set from now on start at the next tick.
    /// Pass `untimed_above` if the previous process never ticked either: the TTLs of its values
    /// above that version have not started yet. This also indexes the totals (expiring sums) and
    /// the program's messages in the restored maps.
    pub(super) fn take_over(&mut self, untimed_above: Option<u64>) {
        let max_version = self.data.state.own().max_version;
        self.data.state.view.env.untimed_above =
            self.data.state.env.clock.map(|_| untimed_above.unwrap_or(max_version));
        self.totals.index_all(&self.data);
        self.messages.adopt(&mut self.data);
    }
}
