//! The two threads of a node that has a data directory. Only the second one waits for the disk.

use std::panic::resume_unwind;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::thread;
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::control::Control;
use crate::store::data_dir::{DataDir, Findings};
use crate::sys::wall_clock;
use crate::wait::waker::Waker;

/// The minimum interval between two saves of received keys, so that a burst needs only a few.
const SAVE_INTERVAL: Duration = Duration::from_millis(10);

/// The interval at which the file is synced, and at which the files of ended processes are merged.
const SYNC_INTERVAL: Duration = Duration::from_secs(1);

/// Stores the shared keys that arrive from peers, until the node is closed. `waker` is woken by the
/// changes of the host.
pub(crate) fn run(host: &Host, control: &Control, waker: &Waker) -> Result<(), Error> {
    let Some(dir) = host.node_parts().data_dir() else { return Ok(()) };
    let (hurry, hurried) = sync_channel(1);
    thread::scope(|scope| {
        let syncing = thread::Builder::new().name("plasmid-sync".into());
        let syncing = syncing.spawn_scoped(scope, || keep_maintaining(host, control, dir, hurried));
        let syncing = syncing.map_err(|_| Error::Threads)?;
        let saved = keep_saving(host, control, dir, waker, hurry);
        saved.and(syncing.join().unwrap_or_else(|panic| resume_unwind(panic)))
    })
}

/// Logs what a look at the directory has found, and lists its lasting problems.
pub(crate) fn report(control: &Control, Findings { problems, warnings }: Findings) {
    warnings.into_iter().for_each(|text| control.add_event(text, wall_clock()));
    control.set_data_problems(problems, wall_clock());
}

fn keep_saving(
    host: &Host,
    control: &Control,
    dir: &DataDir,
    waker: &Waker,
    hurry: SyncSender<()>,
) -> Result<(), Error> {
    while !control.is_closing() {
        host.lock().read(|_| host.lock().changes.arm())?;
        let request = control.open_store_request();
        // After an error, each attempt writes a whole file. The other thread tries once a second.
        match dir.append(host.lock()) {
            Ok(true) => request.into_iter().for_each(|number| control.note_stored(number, host)),
            Ok(false) => {}
            Err(error) => report(control, failure(host, error)?),
        }
        if dir.is_oversized() {
            let _ = hurry.try_send(());
        }
        thread::sleep(SAVE_INTERVAL);
        waker.wait(Some(SYNC_INTERVAL), false, || Ok(waker.take()))?;
    }
    Ok(())
}

/// Runs until the other end of `hurried` is dropped.
fn keep_maintaining(
    host: &Host,
    control: &Control,
    dir: &DataDir,
    hurried: Receiver<()>,
) -> Result<(), Error> {
    while hurried.recv_timeout(SYNC_INTERVAL) != Err(RecvTimeoutError::Disconnected) {
        report(control, dir.maintain(host.lock()).or_else(|error| failure(host, error))?);
    }
    Ok(())
}

/// Turns an error into a problem, unless it ends the node.
fn failure(host: &Host, error: Error) -> Result<Findings, Error> {
    if matches!(error, Error::Closed | Error::Panicked) {
        return Err(error);
    }
    host.node_parts().count_error(&error);
    Ok(Findings { problems: vec![error.to_string()], warnings: Vec::new() })
}
