//! Lets a node with a file or a data directory confirm a visitor's write only once it is stored.
//!
//! A node stores received keys with a delay. The visitor has no disk, and tells its user that the
//! write is done. So the answers to it wait for the thread that stores. If that fails, the
//! connection times out.

use std::collections::BTreeMap;

use crate::node::engine::Engine;
use crate::node::engine::io::{LinkId, Now};

impl Engine {
    /// Delays the next answer on a connection, if it would confirm a write.
    pub(super) fn hold_answer_until_stored(&mut self, id: LinkId) {
        let stores = self.has_file || self.host.node_parts().has_data_dir();
        if let Some(link) = self.links.get_mut(&id).filter(|_| stores)
            && link.is_for_confirmation()
            && !link.is_blocked
        {
            link.is_blocked = true;
            self.unstored.insert(id, self.control.request_store());
        }
    }

    /// Sends the delayed answers whose state is stored now.
    pub(super) fn release_stored_answers(&mut self, now: Now) {
        if self.unstored.is_empty() {
            return;
        }
        let stored = self.control.stored();
        let (due, rest): (BTreeMap<_, _>, _) =
            std::mem::take(&mut self.unstored).into_iter().partition(|it| it.1 <= stored);
        self.unstored = rest;
        due.into_keys().for_each(|id| self.on_unblocked(id, now));
    }
}
