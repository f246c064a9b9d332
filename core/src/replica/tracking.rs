//! Lazy tracking of the full sketch and of checksums. Each is computed when a message first needs
//! it, and is updated incrementally afterwards.

use alloc::sync::Arc;

use crate::replica::state::State;
use crate::replica::view::View;
use crate::sketch::FullSketch;
use crate::wire::short::ShortId;

impl State {
    /// Builds the full sketch, and keeps it up to date from now on. Small clusters never need it.
    pub(crate) fn track_full_sketch(&mut self) {
        if self.full_sketch.is_none() {
            let mut full_sketch = FullSketch::new(self.cluster);
            for (short, copy) in self.all_others() {
                full_sketch.change(short, (0, 0), copy.numbers());
            }
            self.view_mut().full_sketch = Some(Arc::new(full_sketch));
        }
    }

    /// Keeps the checksums of the host's own map and of the copy of a peer up to date from now on.
    pub(crate) fn track_checksums(&mut self, peer: ShortId) {
        let View { own, hasher, .. } = self.view_mut();
        own.log.track_checksum(hasher);
        if self.at(peer).is_some_and(|copy| copy.log.checksum().is_none()) {
            self.change_quietly(peer, |copy, settings, _| copy.log.track_checksum(settings.hasher));
        }
    }
}
