//! The uniqueness of versions across crashes.

use std::collections::BTreeMap;

use crate::world::host::{own, position};
use crate::world::{Checker, Event, Source, World};

/// Checks that no version of the first host is ever visible with two different values, at any host.
#[derive(Default)]
pub struct UniqueVersions {
    /// Every update that was visible, by generation, version and key.
    seen: BTreeMap<(u64, u64, Vec<u8>), Option<Vec<u8>>>,
    /// The generation in which the owner restarted from an older file. The owner reuses versions
    /// of that generation until a peer reveals the rollback, but peers must not accept them.
    rolled_back: Option<u64>,
}

impl Checker for UniqueVersions {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        if !event.may_change_state() {
            return;
        }
        let view = world.view(at);
        if let Event::Started(Source::OlderFile, Some(previous)) = event
            && position(own(&view)) < position(own(&previous.view()))
        {
            self.rolled_back = Some(view.generation());
        }
        let Some(copy) = view.participant(&world.machines[0].spec.id) else { return };
        if at == 0 && self.rolled_back == Some(copy.generation()) {
            return;
        }
        for update in copy.updates() {
            let entry = self.seen.entry((copy.generation(), update.version, update.key.to_vec()));
            let first = entry.or_insert_with(|| update.value.map(Vec::from)).as_deref();
            assert!(first == update.value, "version {} of {copy:?} was used twice", update.version);
        }
    }
}
