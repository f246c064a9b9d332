//! Brings the warnings of a host to the program.

use std::sync::atomic::Ordering;

use crate::error::Error;
use crate::host::{Host, Inner};
use crate::sys;

impl Host {
    /// Makes the host keep its warnings for [`take_warning`](Host::take_warning). Otherwise a host
    /// without a node prints them to standard error. With the feature `node`, it prefers the crate
    /// `log`, if a logger is set.
    pub fn keep_warnings(&self) {
        self.inner.keeps_warnings.store(true, Ordering::Relaxed);
    }

    /// Takes the next warning that the host has [kept](Host::keep_warnings). A warning is about
    /// messages that the host has ignored, about another process with its id, about shared writes
    /// that may have no effect, or about stored keys that may have been deleted.
    ///
    /// Call this until it returns `None`, about once a second and after [`close`](Host::close).
    /// Warnings do not pile up: the host has at most one of each kind a minute. The host of a node
    /// has none, because they are the node's events.
    ///
    /// ```
    /// # use plasmid::{Config, Host};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// host.keep_warnings();
    /// host.tick()?;
    /// let peer = Host::new("b", Config::default())?;
    /// peer.tick_at(std::time::Duration::from_secs(4_102_444_800))?; // a mistake: the year 2100
    /// peer.shared().set("sale", "on")?;
    /// let answer = peer.receive(&host.initiate(1200)?, 1200)?.message.unwrap_or_default();
    /// host.receive(&answer, 1200)?;
    /// assert!(host.take_warning()?.is_some_and(|text| text.contains("days ahead")));
    /// assert_eq!(host.take_warning()?, None);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Forked`] and [`Error::Panicked`].
    pub fn take_warning(&self) -> Result<Option<String>, Error> {
        self.check_process()?;
        self.lock().write(take_text)
    }

    /// Like [`take_warning`](Host::take_warning), but never waits. If the host is locked, returns
    /// `None` and leaves the warning for the next call.
    #[doc(hidden)]
    pub fn try_take_lost_writes(&self) -> Option<String> {
        self.lock().try_write(|_| true, take_text).ok()?.ok()?
    }

    /// Returns the warnings of a node's host since the last call.
    #[cfg(feature = "node")]
    pub(crate) fn take_warnings(&self) -> Vec<String> {
        // A host that has panicked reports that in every other call.
        self.lock().write(plasmid_core::Host::take_warnings).unwrap_or_default()
    }

    /// Logs or shows the new warnings, unless the host [keeps](Host::keep_warnings) them.
    pub(crate) fn report_warnings(&self) {
        self.inner.report_warnings();
    }
}

impl Inner {
    pub(super) fn report_warnings(&self) {
        // A node turns the warnings into events.
        if self.keeps_warnings.load(Ordering::Relaxed) || self.node_parts.has_node() {
            return;
        }
        while let Ok(Some(text)) = self.host.write(take_text) {
            show(&text);
        }
    }
}

/// Takes the next warning, unless a node takes the warnings of this host.
fn take_text(host: &mut plasmid_core::Host) -> Option<String> {
    if host.has_node() {
        return None;
    }
    Some(host.take_warning()?.to_string())
}

fn show(text: &str) {
    #[cfg(feature = "node")]
    if log::log_enabled!(target: "plasmid", log::Level::Warn) {
        return log::warn!(target: "plasmid", "{text}");
    }
    sys::show_warning(text);
}
