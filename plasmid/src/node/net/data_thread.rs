//! The thread of a node that has a data directory.

use std::thread;
use std::time::{Duration, Instant};

use crate::error::Error;
use crate::host::Host;
use crate::node::control::Control;
use crate::store::data_dir::DataDir;
use crate::sys::wall_clock;
use crate::wait::waker::Waker;

/// The minimum interval between two saves of received keys, so that a burst needs only a few.
const SAVE_INTERVAL: Duration = Duration::from_millis(10);

/// The interval at which the file is synced, and at which the files of ended processes are merged.
const SYNC_INTERVAL: Duration = Duration::from_secs(1);

/// Stores the shared keys that arrive from peers, until the node is closed. `waker` is woken by the
/// changes of the host.
pub(crate) fn run(host: &Host, control: &Control, waker: &Waker) -> Result<(), Error> {
    let (mut synced_at, mut has_failed) = (Instant::now(), false);
    while !control.is_closing() {
        host.lock().read(|_| host.lock().changes.arm())?;
        let is_due = synced_at.elapsed() >= SYNC_INTERVAL;
        let request = control.open_store_request().filter(|_| is_due || !has_failed);
        let work = |dir: &mut DataDir| {
            let result = match is_due {
                true => dir.sync(host.lock()).and_then(|()| dir.adopt_orphans(host.lock())),
                // After an error, each attempt writes a whole file, so try only once a second.
                false if has_failed => Ok(()),
                false => dir.save(host.lock()),
            };
            (result, std::mem::take(&mut dir.warnings))
        };
        let Some((result, warnings)) = host.node_parts().data_dir().map(|mut dir| work(&mut dir))
        else {
            break;
        };
        warnings.into_iter().for_each(|text| control.add_event(text, wall_clock()));
        if let Some(request) = request.filter(|_| result.is_ok()) {
            control.note_stored(request, host);
        }
        match result {
            Err(error @ (Error::Closed | Error::Panicked)) => return Err(error),
            Err(error) => {
                has_failed = true;
                host.node_parts().count_error(&error);
                control.set_data_problem(Some(error.to_string()), wall_clock());
            }
            Ok(()) if is_due && std::mem::take(&mut has_failed) => {
                control.set_data_problem(None, wall_clock());
            }
            Ok(()) => {}
        }
        if is_due {
            synced_at = Instant::now();
        }
        thread::sleep(SAVE_INTERVAL);
        let timeout = SYNC_INTERVAL.saturating_sub(synced_at.elapsed());
        waker.wait(Some(timeout), false, || Ok(waker.take()))?;
    }
    Ok(())
}
