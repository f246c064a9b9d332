//! The state that a file carries from one process to the next.

use std::collections::BTreeMap;

use plasmid_core::{Participant, View};

use crate::world::host::own;
use crate::world::{Call, Checker, Event, Source, Storage, World};

/// Checks that a restart after a close preserves the clock and all copies, and that a restart
/// after a kill preserves the generation and the own updates of a durable host.
#[derive(Default)]
pub struct Restarts(BTreeMap<usize, FileState>);

/// The reason why a host no longer writes to its file.
enum FileState {
    Closed,
    Failed,
}

impl Checker for Restarts {
    fn observe(&mut self, world: &mut World, at: usize, event: Event<'_>) {
        match event {
            Event::Called(Call::Close, Ok(_)) => drop(self.0.insert(at, FileState::Closed)),
            Event::Called(_, Err(plasmid::Error::File { .. })) => {
                self.0.insert(at, FileState::Failed);
            }
            Event::Started(source, Some(previous)) => {
                let (before, after) = (previous.view(), world.view(at));
                match (source, self.0.remove(&at), world.machines[at].spec.storage) {
                    (Source::File, Some(FileState::Closed), _) => check_copies(&before, &after),
                    (Source::File, None, Storage::Durable) => {}
                    _ => return,
                }
                assert_eq!(after.generation(), before.generation(), "a needless new generation");
                assert!(own(&after).updates().eq(own(&before).updates()), "the own map differs");
            }
            _ => {}
        }
    }
}

/// Compares only the newest values, because the file can restore history that a limit had dropped.
fn check_copies<'a>(before: &'a View, after: &'a View) {
    let contents = |copy: Participant<'a>| {
        let versions = (copy.generation(), copy.max_version(), copy.gc_version());
        (copy.id(), copy.status(), versions, copy.card(), copy.entries())
    };
    let copies = |view: &'a View| Vec::from_iter(view.participants().into_iter().map(contents));
    assert_eq!((after.now(), copies(after)), (before.now(), copies(before)));
}
