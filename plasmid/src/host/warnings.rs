//! The warnings of a host about shared writes that it may have lost.

use std::sync::atomic::Ordering;

use crate::host::{Host, Inner};
use crate::sys;

impl Host {
    /// Stops the host from reporting its warnings itself, because the caller will take them.
    #[doc(hidden)]
    pub fn keep_warnings(&self) {
        self.inner.keeps_warnings.store(true, Ordering::Relaxed);
    }

    /// Returns the new warning of a host without a node. It stays for the next call if the host is
    /// locked.
    #[doc(hidden)]
    pub fn try_take_lost_writes(&self) -> Option<String> {
        self.lock().try_write(|_| true, plasmid_core::Host::take_lost_writes).ok()?.ok()?
    }

    /// Returns the warnings of a node's host since the last call.
    #[cfg(feature = "node")]
    pub(crate) fn take_warnings(&self) -> Vec<String> {
        // A host that has panicked reports that in every other call.
        self.lock().write(plasmid_core::Host::take_warnings).unwrap_or_default()
    }

    /// Logs or shows the new warning, unless the host [keeps](Host::keep_warnings) it.
    pub(crate) fn report_lost_writes(&self) {
        self.inner.report_lost_writes();
    }
}

impl Inner {
    pub(super) fn report_lost_writes(&self) {
        if self.keeps_warnings.load(Ordering::Relaxed) {
            return;
        }
        let Ok(Some(text)) = self.host.write(plasmid_core::Host::take_lost_writes) else {
            return;
        };
        #[cfg(feature = "node")]
        if log::log_enabled!(target: "plasmid", log::Level::Warn) {
            return log::warn!(target: "plasmid", "{text}");
        }
        sys::show_warning(&text);
    }
}
