//! Direct entry points for the most frequent calls in WebAssembly.
//!
//! Through Node-API, a call crosses between JavaScript and WebAssembly about six times. These
//! functions need one crossing. They report no errors: after a failure, which changes nothing,
//! `../lib/wasm/hot.js` repeats the call through Node-API.

#![allow(unsafe_code, reason = "JavaScript calls these functions with addresses")]

use std::ffi::c_void;

use crate::handle;
use crate::host::Host;

/// The size of [`Frame::arguments`]. JavaScript has the same constant.
const ARGUMENT_BYTES: usize = 128 * 1024;

/// The memory through which JavaScript passes arguments and gets results.
#[repr(C)]
struct Frame {
    /// The halves of a version, or the address and the length of a value.
    result: [u32; 2],
    /// Two byte strings, without a gap.
    arguments: [u8; ARGUMENT_BYTES],
}

/// How a call has ended.
#[repr(u32)]
enum Outcome {
    Failed,
    Written,
    Missing,
    Text,
    Bytes,
}

/// Returns a frame that stays valid.
#[unsafe(no_mangle)]
extern "C" fn plasmid_new_frame() -> *mut Frame {
    Box::into_raw(Box::new(Frame { result: [0; 2], arguments: [0; ARGUMENT_BYTES] }))
}

/// Sets a key. The arguments are the key and the value.
///
/// # Safety
///
/// `host` must be the address of a live handle.
#[unsafe(no_mangle)]
unsafe extern "C" fn plasmid_set(
    frame: &mut Frame,
    host: *mut c_void,
    key_end: usize,
    end: usize,
) -> Outcome {
    let (key, value) = frame.arguments[..end].split_at(key_end);
    // SAFETY: the caller guarantees that the handle is live.
    let Some(host) = (unsafe { handle::value_at::<Host>(host) }) else { return Outcome::Failed };
    let Ok(version) = host.change(|host| host.set(key, value)) else { return Outcome::Failed };
    frame.result = [version as u32, (version >> 32) as u32];
    Outcome::Written
}

/// Finds a value, which stays in its place until the next call. The arguments are the key and the
/// participant, which is empty for the host itself.
///
/// # Safety
///
/// `host` must be the address of a live handle.
#[unsafe(no_mangle)]
unsafe extern "C" fn plasmid_get(
    frame: &mut Frame,
    host: *mut c_void,
    key_end: usize,
    end: usize,
) -> Outcome {
    let (key, participant) = frame.arguments[..end].split_at(key_end);
    // SAFETY: the caller guarantees that the handle is live.
    let Some(host) = (unsafe { handle::value_at::<Host>(host) }) else { return Outcome::Failed };
    let found = host.host.read(|host| {
        let value = match participant {
            [] => host.get(key)?,
            id => host.participant(id)?.get(key)?,
        };
        frame.result = [value.as_ptr() as u32, value.len() as u32];
        Some(if str::from_utf8(value).is_ok() { Outcome::Text } else { Outcome::Bytes })
    });
    found.map_or(Outcome::Failed, |outcome| outcome.unwrap_or(Outcome::Missing))
}
