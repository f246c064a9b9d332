//! Opens state files with arbitrary contents.

use std::time::Duration;

use plasmid::{Config, DurableState, Error, Process};
use plasmid_core::{Filter, Host, persist};

use crate::checksum;
use crate::disk::SimDisk;
use crate::dump::Dump;
use crate::fuzz::choices::Choices;
use crate::fuzz::{OWN, checks, grammar, seeds};
use crate::memory;

/// The magic bytes and the format version at the start of a state file.
const MAGIC: &[u8] = b"plasmid state\n\0\0\x02\0\0\0";

/// Opens `input` as a snapshot, a whole state file, or the records of one frame, depending on its
/// first bytes.
///
/// The host must either refuse the file and leave it unchanged, or be able to use, save and reload
/// the state.
pub fn run(input: &[u8]) {
    let file = if persist::is_snapshot(input) {
        let mut snapshot = input.to_vec();
        checksum::fix_checksum(&mut snapshot);
        snapshot
    } else if input.starts_with(MAGIC) {
        input.to_vec()
    } else {
        frame(0, &[input, b""])
    };
    let disk = SimDisk::default();
    disk.put(file.clone());
    let (opened, peak) = memory::measure(|| open(&disk, 2));
    assert!(peak <= 16 * file.len() + (256 << 10), "peak memory of {peak} bytes");
    let Ok(host) = opened else {
        assert_eq!(disk.contents(), Some(file), "a refused file has changed");
        return;
    };
    host.change(|host| exercise(&mut Choices::random(1), host)).expect("a working disk");
    let own = |host: &plasmid::Host| {
        host.read(|host| Dump::of(host).copies.remove(OWN)).expect("a host").expect("its own map")
    };
    host.close().expect("a working disk");
    let next = open(&disk, 3).expect("a file that a host wrote");
    assert_eq!(own(&next), own(&host), "the next process continues with the same map");
}

fn open(disk: &SimDisk, nonce: u64) -> Result<plasmid::Host, Error> {
    let process = Process { generation: seeds::GENERATION, nonce, seed: nonce };
    let state = DurableState::on(disk.clone()).with_process(process);
    // The host writes before its first tick on purpose.
    plasmid::Host::open(OWN, Config::default(), state).inspect(plasmid::Host::keep_warnings)
}

/// Builds a state file with valid checksums: a header containing `number`, then one frame per
/// payload.
pub fn frame(number: u64, payloads: &[impl AsRef<[u8]>]) -> Vec<u8> {
    let mut out = [MAGIC, &number.to_le_bytes(), &[0; 8]].concat();
    let header = crc32c::crc32c(&out).to_le_bytes();
    out.extend(header);
    let mut previous = header;
    for payload in payloads.iter().map(AsRef::as_ref) {
        let mut head = b"\xf1log".to_vec();
        head.extend((payload.len() as u32).to_le_bytes());
        head.extend((out.len() as u64).to_le_bytes());
        head.extend(0u64.to_le_bytes());
        head.extend(previous);
        let checksum = crc32c::crc32c(&[&header[..], &head, payload].concat());
        previous = checksum.to_le_bytes();
        out.extend([&head[..], &previous, payload].concat());
    }
    out
}

/// Reads, writes and gossips with a restored host, to check that its state causes no panic.
pub fn exercise(pick: &mut Choices, host: &mut Host) {
    for now in [1, 1_000_600, 1_200_000] {
        host.tick(Duration::from_millis(now));
        for _ in 0..3 {
            let message = grammar::message(pick, host);
            checks::datagram(host, &message, 512);
        }
        let _ = host.set(b"new", b"value");
        let _ = host.compact(None);
        let _ = host.set_shared(b"flag", b"value", None);
        let _ = host.delete_shared(b"mode");
        checks::well_formed(&host.initiate(512).expect("a valid budget"));
        host.changes(None, 5, Filter::default());
        for participant in host.view().participants() {
            assert_eq!(participant.entries().len(), participant.len());
        }
    }
    assert_eq!(host.view().shared_entries().len(), host.view().shared_len());
    host.snapshot();
}
