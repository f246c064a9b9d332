//! Helpers for the tests that call [`plasmid::Host`] directly.

use plasmid::{Config, DurableState, Host, Process, Status};
use plasmid_tests::disk::SimDisk;
use plasmid_tests::kit::{self, process};

/// One change of a key, as (version, key, value).
pub(crate) type Update = (u64, Vec<u8>, Option<Vec<u8>>);

/// Creates a host in memory.
pub(crate) fn in_memory(id: impl AsRef<[u8]>, process: Process, config: Config) -> Host {
    kit::start(id, process, config).into()
}

/// Opens the host `a`. On an empty disk, it starts in generation 1.
pub(crate) fn open(disk: &SimDisk, nonce: u64) -> Host {
    open_with(disk, nonce, Config::default())
}

pub(crate) fn open_with(disk: &SimDisk, nonce: u64, config: Config) -> Host {
    let state = DurableState::on(disk.clone()).with_process(process(1, nonce));
    Host::open("a", config, state).expect("the file opens")
}

pub(crate) fn open_relaxed(disk: &SimDisk, nonce: u64) -> Host {
    let state = DurableState::on(disk.clone()).with_process(process(1, nonce));
    Host::open("a", Config::default(), state.relaxed()).expect("the file opens")
}

/// Drops a host without closing its file, as if its process was killed.
pub(crate) fn kill(disk: &SimDisk, host: Host) {
    disk.kill();
    drop(host);
}

/// Runs one round.
pub(crate) fn meet(initiator: &Host, responder: &Host, budget: usize) {
    let mut message = Some(initiator.initiate(budget).expect("a valid budget"));
    for host in [responder, initiator].into_iter().cycle() {
        let Some(bytes) = message else { return };
        message = host.receive(&bytes, budget).expect("a valid message").message;
    }
}

/// Returns the values of a participant.
pub(crate) fn entries(host: &Host, id: &[u8]) -> Vec<Update> {
    let view = host.view().expect("a usable host");
    let own = |one: plasmid::Update<'_>| (one.version, one.key.to_vec(), one.value.map(Vec::from));
    let entries = view.participant(id).map(|participant| participant.entries());
    entries.unwrap_or_default().into_iter().map(own).collect()
}

pub(crate) fn status(host: &Host, id: &[u8]) -> Option<Status> {
    host.view().expect("a usable host").participant(id).map(|participant| participant.status())
}

/// Returns the generation and version of a participant. Both are 0 if the host does not know it.
pub(crate) fn reached(host: &Host, id: &[u8]) -> (u64, u64) {
    let view = host.view().expect("a usable host");
    let participant = view.participant(id);
    participant.map_or((0, 0), |participant| (participant.generation(), participant.max_version()))
}

/// Returns the sequence number in the file header, which grows whenever the file is replaced.
pub(crate) fn file_number(disk: &SimDisk) -> u64 {
    let file = disk.contents().expect("a file");
    u64::from_le_bytes(*file[20..].first_chunk().expect("a header"))
}
