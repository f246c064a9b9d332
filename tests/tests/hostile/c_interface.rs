//! Hostile bytes through the C interface, which must report each refusal as such, and leak nothing.

use std::ptr::{null, null_mut};

use plasmid_ffi::*;
use plasmid_tests::craft::prefixed;
use plasmid_tests::fuzz::choices::Choices;
use plasmid_tests::fuzz::{OWN, host};
use plasmid_tests::memory;
use plasmid_tests::search;

use crate::hostile::fuzz::{input, samples};

/// An owned `plasmid_host`.
struct CHost(*mut plasmid_host);

/// An owned `plasmid_exchange`.
struct CExchange(*mut plasmid_exchange);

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
        let mut len = 0;
        let (to, capacity) = (out.as_mut_ptr().cast(), out.len());
        // SAFETY: the handle is live, the slices outlive the call.
        let status = unsafe {
            plasmid_host_receive(
                self.0,
                data.as_ptr().cast(),
                data.len(),
                to,
                capacity,
                &mut len,
                null_mut(),
            )
        };
        (status, len)
    }

    fn exchange(&self) -> CExchange {
        let mut exchange = null_mut();
        // SAFETY: the handle is live, the local outlives the call.
        let status = unsafe { plasmid_exchange_new(self.0, 0, &mut exchange) };
        assert_eq!(status, PLASMID_OK);
        CExchange(exchange)
    }
}

impl Drop for CHost {
    fn drop(&mut self) {
        // SAFETY: the handle is not used any more.
        unsafe { plasmid_host_free(self.0) };
    }
}

impl CExchange {
    fn receive(&self, data: &[u8]) -> plasmid_status {
        // SAFETY: the handle is live, the slice outlives the call.
        unsafe { plasmid_exchange_receive(self.0, data.as_ptr().cast(), data.len()) }
    }

    /// Returns the status, and the number of bytes written to `out`.
    fn transmit(&self, out: &mut [u8]) -> (plasmid_status, usize) {
        let mut len = 0;
        // SAFETY: the handle is live, the slice outlives the call.
        let status = unsafe {
            plasmid_exchange_transmit(self.0, out.as_mut_ptr().cast(), out.len(), &mut len)
        };
        (status, len)
    }
}

impl Drop for CExchange {
    fn drop(&mut self) {
        // SAFETY: the handle is not used any more.
        unsafe { plasmid_exchange_free(self.0) };
    }
}

/// Sends `bytes` to a new responder in random chunks, first with a length prefix and then without.
fn receive_on_stream(pick: &mut Choices, host: &CHost, bytes: &[u8]) {
    let (exchange, mut failed) = (host.exchange(), PLASMID_OK);
    for message in [prefixed(&[pick.u8(..3)]), prefixed(bytes), bytes.to_vec()] {
        for chunk in message.chunks(1 + pick.usize(..=message.len())) {
            let status = exchange.receive(chunk);
            assert!(failed == PLASMID_OK || status == failed, "a stream error is permanent");
            failed = assert_expected(status);
        }
        let (status, len) = exchange.transmit(&mut [0; 1 << 16]);
        assert_eq!(status, PLASMID_OK);
        assert!(failed == PLASMID_OK || len == 0, "a stream that has failed sends nothing");
    }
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
    (1..=runs).for_each(run);
    assert_eq!(memory::live(), live, "some memory was never freed");
}
search!(the_c_interface_refuses_hostile_bytes_and_leaks_nothing, quick: 5, long: 100);
