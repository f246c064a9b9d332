//! Compacts the host's own map: removes replaced values and tombstones, here and at all other
//! hosts.

use crate::error::Error;
use crate::host::Host;

impl Host {
    /// Removes the replaced values and the tombstones of the host's own map up to the version
    /// `up_to`, here and at all other hosts. `None` removes all of them. Returns the version up to
    /// which the map is compacted now.
    ///
    /// The returned version can be below `up_to`. A batch is kept as a whole while any of its
    /// values is current, and the tombstones of its other keys must then be kept too. With `None`,
    /// the host avoids this by first rewriting the current values of such batches.
    ///
    /// A peer that has not reached `up_to` yet needs extra traffic to catch up. So it is cheaper to
    /// wait until all hosts have acknowledged that version
    /// ([`acked_version`](Host::acked_version)).
    /// [`Config::auto_compact`](crate::Config::auto_compact) does so.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if `up_to` is above the last version, and otherwise the same as for
    /// [`set`](Host::set).
    pub fn compact(&mut self, up_to: Option<u64>) -> Result<u64, Error> {
        self.data.writer().compact(up_to)
    }
}
