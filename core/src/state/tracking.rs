//! Lazy tracking of the full sketch and of checksums. Each is computed when a message first needs
//! it, and is updated incrementally afterwards.

use alloc::sync::Arc;

use crate::sketch::FullSketch;
use crate::state::State;
use crate::state::held::Held;
use crate::state::view::View;
use crate::wire::digest::Range;
use crate::wire::scope::Scope;
use crate::wire::short::ShortId;

impl View {
    /// Returns the view from which to answer a visitor. Rounds see only the shared keys of `scope`
    /// in it. Its sketch takes a pass over those keys, so it has one only on request.
    pub(crate) fn narrowed(&self, scope: Scope, needs_sketch: bool) -> View {
        let view = View { peer_scope: Some(scope), ..self.clone() };
        let others = view.in_range(Range::COMPLETE).filter(|(short, _)| *short != self.own_short);
        View { full_sketch: needs_sketch.then(|| self.sketch_of(others)), ..view }
    }

    fn sketch_of<'a>(&self, copies: impl Iterator<Item = (ShortId, Held<'a>)>) -> Arc<FullSketch> {
        let mut sketch = FullSketch::new(self.cluster);
        copies.for_each(|(short, copy)| sketch.change(short, (0, 0), copy.numbers()));
        Arc::new(sketch)
    }
}

impl State {
    /// Builds the full sketch, and keeps it up to date from now on. Small clusters never need it.
    pub(crate) fn track_full_sketch(&mut self) {
        if self.full_sketch.is_none() {
            self.view_mut().full_sketch = Some(self.sketch_of(self.all_others()));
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
