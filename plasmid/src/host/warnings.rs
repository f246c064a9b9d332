//! The warnings of a host, for the log of its node.

use crate::host::Host;

impl Host {
    /// Returns the warnings since the last call.
    pub(crate) fn take_warnings(&self) -> Vec<String> {
        // A host that has panicked reports that in every other call.
        self.lock().write(plasmid_core::Host::take_warnings).unwrap_or_default()
    }
}
