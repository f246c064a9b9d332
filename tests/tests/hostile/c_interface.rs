//! Hostile bytes through the C interface, which must report each refusal as such, and leak nothing.

use std::ptr::{null, null_mut};

use plasmid_ffi::*;
use plasmid_tests::craft::prefixed;
use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::{OWN, host};
use plasmid_tests::memory;
use plasmid_tests::search;
use plasmid_tests::seeds::first_seed;

use crate::hostile::fuzz::{input, samples};

/// An owned `plasmid_host`.
struct CHost(*mut plasmid_host);

impl CHost {
    fn new() -> CHost {
        let mut host = null_mut();
        // SAFETY: the slice and the local outlive the call.
        let status = unsafe { plasmid_host_new(OWN.as_ptr().cast(), OWN.len(), null(), &mut host) };
        assert_eq!(status, PLASMID_OK);
        CHost(host)
    }

    /// Returns the status, and the length of the answer in `out`.
    fn receive(&self, data: &[u8], out: &mut [u8]) -> (plasmid_status, usize) {
        let (from, to, mut len) = (data.as_ptr().cast(), out.as_mut_ptr().cast(), 0);
        // SAFETY: the handle is live, the slices outlive the call.
        let status = unsafe {
            plasmid_host_receive(self.0, from, data.len(), to, out.len(), &mut len, null_mut())
        };
        (status, len)
    }
}

impl Drop for CHost {
    fn drop(&mut self) {
        // SAFETY: the handle is not used any more.
        unsafe { plasmid_host_free(self.0) };
    }
}

/// Sends `bytes` to a new responder in random chunks, first with a length prefix and then without.
fn receive_on_stream(pick: &mut Choices, host: &CHost, bytes: &[u8]) {
    let (mut exchange, mut failed, mut out) = (null_mut(), PLASMID_OK, [0_u8; 1 << 16]);
    // SAFETY: the handle is live, the local outlives the call.
    assert_eq!(unsafe { plasmid_exchange_new(host.0, 0, &mut exchange) }, PLASMID_OK);
    for message in [prefixed(&[pick.u8(..3)]), prefixed(bytes), bytes.to_vec()] {
        for chunk in message.chunks(1 + pick.usize(..=message.len())) {
            // SAFETY: the handle is live, the slice outlives the call.
            let status =
                unsafe { plasmid_exchange_receive(exchange, chunk.as_ptr().cast(), chunk.len()) };
            assert!(failed == PLASMID_OK || status == failed, "a stream error is permanent");
            failed = assert_expected(status);
        }
        let (to, mut len) = (out.as_mut_ptr().cast(), 0);
        // SAFETY: the handle is live, the array outlives the call.
        let status = unsafe { plasmid_exchange_transmit(exchange, to, out.len(), &mut len) };
        assert_eq!(status, PLASMID_OK);
        assert!(failed == PLASMID_OK || len == 0, "a stream that has failed sends nothing");
    }
    // SAFETY: the handle is not used any more.
    unsafe { plasmid_exchange_free(exchange) };
}

fn assert_expected(status: plasmid_status) -> plasmid_status {
    let refusals = [PLASMID_MALFORMED, PLASMID_FOREIGN, PLASMID_LIMIT, PLASMID_UNKNOWN_SECRET];
    assert!(status == PLASMID_OK || refusals.contains(&status), "status {status}");
    status
}

fn the_c_interface_refuses_hostile_bytes_and_leaks_nothing(runs: u64) {
    let samples = samples();
    let run = |seed| {
        let mut pick = Choices::random(seed);
        let (model, host) = (host::target(&mut pick), CHost::new());
        for _ in 0..100 {
            let bytes = input(&mut pick, &model, &samples);
            let (status, len) = host.receive(&bytes, &mut [0; 512]);
            assert!(assert_expected(status) != PLASMID_OK || len <= 512);
            receive_on_stream(&mut pick, &host, &bytes);
        }
    };
    // The first run allocates what stays, such as lookup tables.
    run(0);
    let live = memory::live();
    (first_seed()..first_seed() + runs).for_each(run);
    assert_eq!(memory::live(), live, "some memory was never freed");
}
search!(the_c_interface_refuses_hostile_bytes_and_leaks_nothing, quick: 5, long: 100);
