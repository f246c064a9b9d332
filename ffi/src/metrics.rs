//! The numbers of a node for monitoring: by name, and as text for Prometheus.

use std::ffi::c_void;
use std::sync::Mutex;
use std::vec;

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::handle::{Inner, Ref, free, impl_handle};
use crate::iterate::exhausted;
use crate::node::plasmid_node;
use crate::slice::plasmid_slice;
use crate::status::{Failure, Outcome, PLASMID_NOT_FOUND, plasmid_status};

/// An iterator over the counters of a node or a gossiper. Later changes do not affect it.
pub struct plasmid_counters {
    inner: Inner<Mutex<vec::IntoIter<(&'static str, u64)>>>,
}
impl_handle!(plasmid_counters, Mutex<vec::IntoIter<(&'static str, u64)>>);

/// One number for monitoring, as returned by `plasmid_counters_next`.
#[repr(C)]
pub struct plasmid_counter {
    /// The name, such as `members_alive` or `bytes_in`. It is the same in every language.
    pub name: plasmid_slice,
    /// The value.
    pub value: u64,
}

/// Copy the node's counters to `out`, in the text format of Prometheus. Serve the text with the
/// content type `text/plain; version=0.0.4`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_metrics(
    node: *const plasmid_node,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(node), Buffer(out, out_cap, out_len));
    node.call(|node| out.check()?.put(node.metrics().as_bytes()))
}

/// Get one counter by name, such as `"members_alive"`. To read several, use
/// `plasmid_node_counters`, because each call visits all members.
///
/// Returns `PLASMID_NOT_FOUND` if the name is unknown. The error text lists all names.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_counter(
    node: *const plasmid_node,
    name: *const c_void,
    name_len: usize,
    value: *mut u64,
) -> plasmid_status {
    from_c!(Ref(node), Input(name, name_len), Out(value));
    node.get(value, |node| counter_named(node.counters(), name.bytes()?))
}

pub(crate) fn counter_named(counters: Vec<(&str, u64)>, name: &[u8]) -> Outcome<u64> {
    let wanted = String::from_utf8_lossy(name);
    let (names, values): (Vec<_>, Vec<_>) = counters.into_iter().unzip();
    let Some(at) = names.iter().position(|name| *name == wanted) else {
        let text = format!("there is no counter {wanted:?}; there are {}", names.join(", "));
        return Err(Failure::new(PLASMID_NOT_FOUND, text));
    };
    Ok(values[at])
}

/// Create an iterator over all counters of the node: members by state, keys, memory, traffic,
/// refusals and errors. Future versions may add names. Free `*counters` with
/// `plasmid_counters_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_counters(
    node: *const plasmid_node,
    counters: *mut *mut plasmid_counters,
) -> plasmid_status {
    from_c!(Ref(node), Out(counters));
    node.create(counters, |node| Ok(Mutex::new(node.counters().into_iter())))
}

/// Get the next counter. Its name stays valid until the next call on this iterator.
///
/// Returns `PLASMID_NOT_FOUND` at the end.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_counters_next(
    counters: *mut plasmid_counters,
    counter: *mut plasmid_counter,
) -> plasmid_status {
    from_c!(Ref(counters), Out(counter));
    counters.get(counter, |mut counters| {
        let (name, value) = counters.next().ok_or_else(exhausted)?;
        Ok(plasmid_counter { name: plasmid_slice::lend(Some(name.as_bytes())), value })
    })
}

/// Free an iterator over counters. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_counters_free(counters: *mut plasmid_counters) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(counters) };
}
