//! What the WebAssembly module needs besides Node-API. `js/lib/wasm/` is the other side.

#![allow(unsafe_code, reason = "JavaScript calls these functions, and provides the imports")]

use std::cell::RefCell;
use std::ptr;
use std::time::Duration;

#[link(wasm_import_module = "plasmid")]
unsafe extern "C" {
    /// Returns the milliseconds since 1970.
    safe fn wall_clock() -> f64;
    /// Overwrites `len` bytes at `start` with random ones.
    fn fill_random(start: *mut u8, len: usize);
    /// Reads a warning, and shows it.
    fn show_warning(start: *const u8, len: usize);
    /// Reads the message of a panic. The module traps afterwards.
    fn report_panic(start: *const u8, len: usize);
}

thread_local! {
    /// The copies of the byte arrays that the current call has got as arguments.
    static LOANS: RefCell<Vec<Vec<u8>>> = const { RefCell::new(Vec::new()) };
}

/// The time since the Unix epoch.
pub(crate) fn now() -> Duration {
    // The cast saturates, so a clock before 1970 gives 0.
    Duration::from_millis(wall_clock() as u64)
}

/// JavaScript calls this first.
#[unsafe(no_mangle)]
extern "C" fn plasmid_start() {
    std::panic::set_hook(Box::new(|panic| {
        let text = panic.to_string();
        // SAFETY: JavaScript reads only these bytes.
        unsafe { report_panic(text.as_ptr(), text.len()) };
    }));
    let random = |bytes: &mut [u8]| {
        // SAFETY: JavaScript writes only these bytes.
        unsafe { fill_random(bytes.as_mut_ptr(), bytes.len()) };
    };
    plasmid::set_platform(now, random, |text| {
        // SAFETY: JavaScript reads only these bytes.
        unsafe { show_warning(text.as_ptr(), text.len()) };
    });
}

/// Returns room for `len` bytes, or null if there is not enough memory. The room stays valid until
/// [`plasmid_end_loans`].
#[unsafe(no_mangle)]
extern "C" fn plasmid_lend(len: usize) -> *mut u8 {
    let mut room = Vec::new();
    if room.try_reserve_exact(len).is_err() {
        return ptr::null_mut();
    }
    let start = room.as_mut_ptr();
    LOANS.with_borrow_mut(|loans| loans.push(room));
    start
}

#[unsafe(no_mangle)]
extern "C" fn plasmid_end_loans() {
    LOANS.take();
}
