//! Tests the lock that keeps a second process from opening the same file.

use std::path::Path;

use plasmid::{Config, DurableState, Error, FileError, Host};
use plasmid_tests::child::TIMEOUT;
use plasmid_tests::seeds::catch;
use plasmid_tests::writer::ID;
use plasmid_tests::writer::args::Args;
use plasmid_tests::writer::faulty_disk::Fault;
use plasmid_tests::writer::writes::Load;

use crate::crash::scenario::directory;
use crate::crash::writer::Writer;

/// Starts a process, and waits until it has opened the file.
fn open(path: &Path, run: u64) -> Writer {
    let mut writer = Writer::start(Args {
        path: path.to_owned(),
        run,
        threads: 2,
        is_relaxed: false,
        has_history: true,
        load: Load { keys: 4, value: 100 },
        pause_us: 0,
        fault: Fault::None,
    });
    writer.listen(TIMEOUT);
    assert!(writer.opened.is_some());
    writer
}

/// The refused attempt does not disturb the first process. Killing that process releases the lock.
#[test]
fn a_second_process_is_refused_while_the_first_one_lives() {
    let path = directory("in_use").join("state");
    let mut first = open(&path, 1);
    let refused = catch(|| open(&path, 2));
    assert!(refused.is_err_and(|error| error.contains("error: InUse")));
    let refused = Host::open(ID, Config::default(), DurableState::new(&path));
    let refused = refused.map(drop);
    assert!(matches!(refused, Err(Error::File { error: FileError::InUse, .. })), "{refused:?}");

    first.process.send("go");
    while first.acknowledged.len() < 20 {
        first.listen(TIMEOUT).expect("the first process continues");
    }
    first.kill();
    let opened = open(&path, 3).opened.expect("the file is free");
    let acknowledged = first.acknowledged.iter().map(|(version, _)| *version).max();
    assert!(opened.generation == 1 && Some(opened.max_version) >= acknowledged);
}
