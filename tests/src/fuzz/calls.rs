//! Interleaves arbitrary API calls with valid and corrupted messages, and checks that readers of
//! the change feed stay consistent with the host.

use std::time::Duration;

use plasmid_core::{Batch, Host};

use crate::checksum;
use crate::fuzz::choices::Choices;
use crate::fuzz::{checks, grammar, host, mutate};
use crate::reader::Reader;

/// Runs up to `max_steps` steps. Each step delivers a message and may call the host's API.
pub fn run(pick: &mut Choices, max_steps: usize) {
    let mut host = host::target(pick);
    let mut readers: [Reader; 3] = Default::default();
    let mut now = host::NOW;
    for _ in 0..max_steps {
        if pick.is_exhausted() {
            break;
        }
        let mut message = grammar::message(pick, &host);
        checks::well_formed(&message);
        if pick.u8(..10) == 9 {
            message = mutate::input(pick, &[message]);
            checksum::fix_checksum(&mut message);
        }
        checks::datagram(&mut host, &message, [0, 512, 4096][pick.usize(..3)]);
        if pick.u8(..4) == 0 {
            checks::well_formed(&host.initiate(512).expect("a valid budget"));
        }
        if pick.u8(..3) == 0 {
            read(pick, &mut host, &mut readers);
        }
        call_api(pick, &mut host, &mut now);
    }
}

/// Advances one reader. `fast` reads one large page, `paged` reads small pages, and `slow` often
/// stops before the end of the feed.
fn read(pick: &mut Choices, host: &mut Host, [fast, paged, slow]: &mut [Reader; 3]) {
    let limit = pick.usize(1..10);
    match pick.u8(..4) {
        0 => fast.catch_up(host, 1000),
        1 => paged.catch_up(host, limit),
        2 => slow.catch_up(host, limit),
        _ => drop(slow.page(host, limit)),
    }
}

/// Occasionally calls a method that changes the host.
fn call_api(pick: &mut Choices, host: &mut Host, now: &mut Duration) {
    match pick.u8(..40) {
        0 => {
            *now += Duration::from_millis(pick.u64(..200_000));
            host.tick(*now);
        }
        1 => drop(host.set_expiring(b"x", b"1", Duration::from_millis(500))),
        2 => drop(host.delete(b"k\0")),
        3 => drop(host.compact(None)),
        4 => {
            let participants = host.view().participants();
            let id = participants[pick.usize(..participants.len())].id().to_vec();
            let _ = host.evict(&id);
        }
        5 if pick.bool() => drop(host.leave()),
        5 => drop(host.renew()),
        6 => drop(host.set_shared(b"flag", b"mine", None)),
        7 => drop(host.set_shared(b"lease", b"mine", Some(Duration::from_millis(500)))),
        8 => drop(host.delete_shared(b"flag")),
        9 => drop(host.commit(Batch::new().set(b"x", b"2").delete(b"k\x01"))),
        _ => {}
    }
}
