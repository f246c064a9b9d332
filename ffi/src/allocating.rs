//! Getters that allocate their result, so that the caller need not know its length.

use std::ffi::c_void;

use crate::boundary::{Input, Out, from_c};
use crate::handle::{self, Ref};
use crate::host::plasmid_host;
use crate::monitor::{next_event, problem_lines};
use crate::node::plasmid_node;
use crate::read::{NO_VALUE, or_not_found};
use crate::shared::{NO_SHARED_VALUE, last_refusal};
use crate::snapshot::plasmid_bytes;
use crate::status::plasmid_status;

/// Get the latest error text for `status` from a handle of any type, including iterators and
/// handles whose creation failed. Pass the handle and the status of the failed call.
///
/// The text is never truncated. It is empty if no call on this handle has returned `status`. It
/// belongs to the handle and not to a thread, so any thread can ask for it. If two threads get the
/// same status from one handle, both may read the later text.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_error_text(
    handle: *const c_void,
    status: plasmid_status,
    text: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Out(text));
    // SAFETY: the C program passes a valid handle, as the header requires.
    handle::create(text, || Ok(unsafe { handle::error_text(handle, status) }?.into_bytes()))
}

/// Like `plasmid_host_get`, but return the value as a `plasmid_bytes`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_get_bytes(
    host: *const plasmid_host,
    key: *const c_void,
    key_len: usize,
    value: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Out(value));
    host.create(value, |host| or_not_found(host.get(key.bytes()?)?, NO_VALUE))
}

/// Like `plasmid_shared_get`, but return the value as a `plasmid_bytes`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_get_bytes(
    host: *const plasmid_host,
    key: *const c_void,
    key_len: usize,
    value: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(host), Input(key, key_len), Out(value));
    host.create(value, |host| or_not_found(host.shared().get(key.bytes()?)?, NO_SHARED_VALUE))
}

/// Like `plasmid_shared_last_refusal`, but return the text as a `plasmid_bytes`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_shared_last_refusal_bytes(
    host: *const plasmid_host,
    text: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(host), Out(text));
    host.create(text, |host| Ok(host.read(last_refusal)??.into_bytes()))
}

/// Like `plasmid_node_event`, but return the text as a `plasmid_bytes`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_event_bytes(
    node: *const plasmid_node,
    after: u64,
    timeout_ms: u64,
    text: *mut *mut plasmid_bytes,
    number: *mut u64,
) -> plasmid_status {
    from_c!(Ref(node), Out(text), Out(number));
    node.create(text, |node| {
        let number = number.required()?;
        let event = next_event(node, after, timeout_ms)?;
        number.put(event.number);
        Ok(event.text.into_bytes())
    })
}

/// Like `plasmid_node_problems`, but return the text as a `plasmid_bytes`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_problems_bytes(
    node: *const plasmid_node,
    text: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(node), Out(text));
    node.create(text, |node| Ok(problem_lines(node.problems()).into_bytes()))
}

/// Like `plasmid_node_report`, but return the text as a `plasmid_bytes`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_report_bytes(
    node: *const plasmid_node,
    text: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(node), Out(text));
    node.create(text, |node| Ok(node.report()?.into_bytes()))
}

/// Like `plasmid_node_metrics`, but return the text as a `plasmid_bytes`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_metrics_bytes(
    node: *const plasmid_node,
    text: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(node), Out(text));
    node.create(text, |node| Ok(node.metrics().into_bytes()))
}
