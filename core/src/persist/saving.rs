//! The functions through which a program stores a host's own changes.

use alloc::vec::Vec;

use crate::data::Data;
use crate::host::Host;
use crate::maps::change::OwnChange;
use crate::records::record::Record;
use crate::records::stored::Stored;
use crate::state::view::View;
use crate::wire::reader::Reader;

/// Records that the program must store atomically, and then pass to [`saved`] or [`put_back`].
#[derive(Debug)]
#[must_use = "these changes are not visible until they are saved"]
pub struct Unsaved {
    records: Vec<u8>,
    /// The value that [`stored`] returns once these records are saved.
    until: u64,
}

impl Unsaved {
    /// The bytes to store. Pass them to [`Recovery::read`](super::Recovery::read) after a restart.
    pub fn bytes(&self) -> &[u8] {
        &self.records
    }
}

/// Takes the records of the changes since the last call. Returns `None` if there are none, if the
/// previous records have not been passed to [`saved`] yet, or if the store has failed.
pub fn unsaved(host: &mut Host) -> Option<Unsaved> {
    let queue = host.data.sinks.queue.as_mut()?;
    Some(Unsaved { records: queue.start_storing()?, until: queue.made() })
}

/// Reports that the records are stored, which makes their changes visible to readers and peers.
pub fn saved(host: &mut Host, unsaved: Unsaved) {
    let Data { state, sinks } = &mut host.data;
    let Some(queue) = &mut sinks.queue else {
        return;
    };
    queue.on_stored(unsaved.until);
    if queue.is_relaxed() {
        return;
    }
    let mut reader = Reader::new(&unsaved.records);
    while let Ok(record) = Record::read(&mut reader) {
        match record {
            Record::Own(change) => {
                state.copies_mut().apply_own(&change);
                if let OwnChange::Start { .. } = change
                    && let Some(queue) = &mut sinks.queue
                {
                    queue.on_started();
                }
            }
            Record::Copy => {
                let new = match Stored::read(&mut reader, state.settings()) {
                    Ok(Stored::Key(new)) => new,
                    Ok(Stored::Ledger(_)) => continue,
                    _ => break,
                };
                state.shared_mut().writer(sinks).on_saved(&new);
            }
            _ => {}
        }
    }
    host.pass_on();
}

/// Reports that the records could not be stored yet. The next call of [`unsaved`] returns them
/// again, followed by any later ones.
///
/// The changes keep their versions. So it does no harm if the failed attempt has reached the disk.
pub fn put_back(host: &mut Host, unsaved: Unsaved) {
    if let Some(queue) = &mut host.data.sinks.queue {
        queue.put_back(unsaved.records);
    }
}

/// Reports that the store has failed. It is then unknown which recent changes were stored, so all
/// further writes fail with [`Error::Store`](crate::Error::Store). Reading still works.
pub fn fail(host: &mut Host) {
    if let Some(queue) = &mut host.data.sinks.queue {
        queue.fail();
        host.data.state.own_map.drop_unsaved();
        host.data.state.own_map.fence();
    }
}

/// Closes the host for writing, and queues a record of the clean shutdown. If the program stores
/// the remaining records, nothing is lost, and the next process continues in the same generation.
pub fn end(host: &mut Host) {
    if let Some(queue) = &mut host.data.sinks.queue {
        queue.end();
        host.data.state.own_map.fence();
    }
}

/// Returns the currently visible state of the host, in a form that is consistent for storing.
///
/// The view also has the unsaved writes of the shared keys that hold totals (expiring sums). Such a
/// write can restore totals that a peer has deleted. The delete is visible already, so a file
/// without the write would lose the totals.
pub fn stored_view(host: &Host) -> View {
    let mut view = host.view().clone();
    let is_pack = |key: &[u8]| host.totals.is_pack(&host.data, key);
    host.data.state.shared_map.writes.add_unsaved_to(
        host.view().shared(),
        &mut view.shared,
        is_pack,
    );
    if host.data.sinks.queue.as_ref().is_some_and(|queue| queue.is_starting()) {
        // Store no clock yet. Until the `Start` record of the first tick is saved, the visible
        // deadlines are still durations. With a clock, recovery would take them for absolute times.
        view.env.clock = None;
    }
    view
}

/// Returns the number of changes that the host has queued for its store so far.
pub fn made(host: &Host) -> u64 {
    host.data.sinks.queue.as_ref().map_or(0, |queue| queue.made())
}

/// Returns the number of changes that have been stored. At most [`made`].
pub fn stored(host: &Host) -> u64 {
    host.data.sinks.queue.as_ref().map_or(0, |queue| queue.stored())
}

/// Returns the size of the changes that wait to be stored, in bytes.
pub fn unsaved_len(host: &Host) -> usize {
    host.data.sinks.queue.as_ref().map_or(0, |queue| queue.waiting_len())
}
