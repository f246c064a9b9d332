//! Two processes that want to use one file at the same time.

use std::path::Path;

use plasmid::{Config, DurableState, Error, FileError, Host};
use plasmid_tests::writer::ID;
use plasmid_tests::writer::careless::Fault;
use plasmid_tests::writer::orders::Orders;
use plasmid_tests::writer::writes::Load;

use crate::life::{Heard, Life};
use crate::process::Process;
use crate::state::folder;

fn start(path: &Path, life: u64) -> Life {
    Life::start(Orders {
        path: path.to_owned(),
        life,
        threads: 2,
        is_relaxed: false,
        has_history: true,
        load: Load { keys: 4, value: 100 },
        pause_us: 0,
        fault: Fault::None,
    })
}

fn open(path: &Path, life: u64) -> Life {
    let mut life = start(path, life);
    let heard = life.listen(Process::deadline()).expect("the file opens");
    assert!(matches!(heard, Heard::Line(None)) && life.opened.is_some());
    life
}

/// The first process does not notice the second one. When the first one was killed, the file is
/// free.
#[test]
fn a_second_process_is_refused_while_the_first_one_lives() {
    let path = folder("in_use").join("state");
    let mut first = open(&path, 1);
    let mut second = start(&path, 2);
    let refused = second.listen(Process::deadline()).map(drop);
    assert!(refused.is_err_and(|error| error.contains("error: InUse")));
    let refused = Host::open(ID, Config::default(), DurableState::new(&path));
    let refused = refused.map(drop);
    assert!(matches!(refused, Err(Error::File { error: FileError::InUse, .. })), "{refused:?}");

    first.tell("go");
    while first.did.len() < 20 {
        first.listen(Process::deadline()).expect("the first process continues");
    }
    first.kill().expect("nothing has failed");
    let opened = open(&path, 3).opened.expect("the file is free");
    let did = first.did.iter().map(|(version, _)| *version).max();
    assert!(opened.generation == 1 && Some(opened.max_version) >= did);
}
