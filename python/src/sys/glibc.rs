//! Keeps a daemon thread from aborting the process when Python ends.
//!
//! At exit, Python 3.11 and 3.12 end each daemon thread with `pthread_exit`, in the middle of its
//! Python code. glibc then unwinds the thread's stack, which aborts the process if it has a frame
//! of Rust. Almost any call into Python can run Python code: a logger, an import, an iterator or a
//! finaliser. So a thread that is inside this module sleeps for good instead, as in later Pythons.

#![expect(unsafe_code, reason = "only glibc can run a function before it unwinds a thread")]

use std::ffi::{c_int, c_void};
use std::ptr;

/// A deeper stack is not searched.
const MAX_FRAMES: usize = 1024;

/// Room for a `struct _pthread_cleanup_buffer`, which has four fields of at most a word.
type Buffer = [usize; 4];

unsafe extern "C" {
    fn _pthread_cleanup_push(at: *mut Buffer, run: extern "C" fn(*mut c_void), with: *mut c_void);
    fn _pthread_cleanup_pop(at: *mut Buffer, must_run: c_int);
}

/// A cleanup handler of this thread. glibc runs a handler when it unwinds past the address of its
/// buffer. This buffer is not on the stack, so its handler runs before any frame is unwound.
struct Guard(*mut Buffer);

impl Guard {
    fn new() -> Self {
        let buffer = Box::into_raw(Box::default());
        // SAFETY: the buffer is large enough, and stays valid until `drop` has removed it.
        unsafe { _pthread_cleanup_push(buffer, sleep_if_python_ends, ptr::null_mut()) };
        Guard(buffer)
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        // SAFETY: the thread is ending, so it has no later handler. The buffer came from a `Box`.
        unsafe {
            _pthread_cleanup_pop(self.0, 0);
            drop(Box::from_raw(self.0));
        }
    }
}

extern "C" fn sleep_if_python_ends(_: *mut c_void) {
    // SAFETY: this function needs no interpreter. The thread holds no lock of Python here.
    if unsafe { pyo3::ffi::Py_IsInitialized() } == 0 && is_inside_call() {
        loop {
            std::thread::park();
        }
    }
}

/// Whether the stack has a frame of this module, besides those of the running handler.
fn is_inside_call() -> bool {
    let file_of = |address: *const c_void| {
        // SAFETY: `dladdr` only compares the address, and fills a struct for which zeros are valid.
        unsafe {
            let mut info: libc::Dl_info = std::mem::zeroed();
            libc::dladdr(address, &raw mut info);
            info.dli_fbase
        }
    };
    let mut frames = vec![ptr::null_mut(); MAX_FRAMES];
    // SAFETY: the buffer has room for that many addresses.
    let len = unsafe { libc::backtrace(frames.as_mut_ptr(), MAX_FRAMES as c_int) } as usize;
    let own = file_of(is_inside_call as *const c_void);
    let is_own = frames[..len].iter().map(|frame| file_of(*frame) == own);
    len == MAX_FRAMES || is_own.skip_while(|is_own| *is_own).any(|is_own| is_own)
}

/// Protects this thread for the rest of its life. Call this before any Python code can run.
#[inline]
pub(crate) fn guard_this_thread() {
    thread_local!(static GUARD: Guard = Guard::new());
    // This fails only in a thread that is ending already.
    let _ = GUARD.try_with(|_| ());
}
