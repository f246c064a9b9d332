//! Detects work that grows with the square of an input.

use std::time::Duration;

use nix::time::ClockId;
use plasmid_core::{Config, Host, Process};

/// The processor time of this thread in `call`. Other threads and processes do not count.
fn cost(call: impl FnOnce()) -> Duration {
    let now = || Duration::from(ClockId::CLOCK_THREAD_CPUTIME_ID.now().expect("a clock"));
    let start = now();
    call();
    now() - start
}

/// Asserts that `call` costs less for each of its `items` than 100 writes do on the same machine.
pub(crate) fn assert_linear(what: &str, items: u32, call: impl FnOnce()) {
    let process = Process { generation: 1, nonce: 1, seed: 1 };
    let mut host = Host::new(b"me", process, Config::default()).expect("a valid id");
    let writes = cost(|| {
        for item in 0..items {
            host.set(&item.to_be_bytes(), b"v").expect("within the limits");
        }
    });
    let took = cost(call);
    assert!(took < 100 * writes, "{what} took {took:?}, and {items} writes took {writes:?}");
}
