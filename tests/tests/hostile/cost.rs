//! Detects work that grows with the square of an input.

use plasmid_tests::kit::host;

use std::time::Duration;

use nix::time::ClockId;

/// The processor time of this thread in `call`. Other threads and processes do not count.
fn cost(call: impl FnOnce()) -> Duration {
    let now = || Duration::from(ClockId::CLOCK_THREAD_CPUTIME_ID.now().expect("a clock"));
    let start = now();
    call();
    now() - start
}

/// Asserts that `call` costs less for each of its `items` than 100 writes do on the same machine.
pub(crate) fn assert_linear(what: &str, items: u32, call: impl FnOnce()) {
    let mut host = host("me");
    let writes = cost(|| {
        for item in 0..items {
            host.set(&item.to_be_bytes(), b"v").expect("within the limits");
        }
    });
    let took = cost(call);
    assert!(took < 100 * writes, "{what} took {took:?}, and {items} writes took {writes:?}");
}
