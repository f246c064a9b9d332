//! Monitoring a gossiper: its members, numbers, problems and report.

use std::ffi::c_void;
use std::sync::Mutex;

use crate::boundary::{Input, Out, from_c};
use crate::gossiper::plasmid_gossiper;
use crate::handle::Ref;
use crate::metrics::{counter_named, plasmid_counters};
use crate::monitor::{plasmid_members, problem_lines, push_member};
use crate::rows::Rows;
use crate::snapshot::plasmid_bytes;
use crate::status::plasmid_status;

/// Create an iterator over all members that have not left or been evicted, including this host,
/// sorted by id. Free `*members` with `plasmid_members_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_members(
    gossiper: *const plasmid_gossiper,
    members: *mut *mut plasmid_members,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(members));
    gossiper.create(members, |state| {
        let mut rows = Rows::new();
        for member in state.gossiper.members()? {
            push_member(&mut rows, &member.id, member.state, member.address.as_deref());
        }
        Ok(Mutex::new(rows))
    })
}

/// Get one counter by name, such as `"members_alive"`. To read several, use
/// `plasmid_gossiper_counters`, because each call visits all members.
///
/// Returns `PLASMID_NOT_FOUND` if the name is unknown. The error text lists all names.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_counter(
    gossiper: *const plasmid_gossiper,
    name: *const c_void,
    name_len: usize,
    value: *mut u64,
) -> plasmid_status {
    from_c!(Ref(gossiper), Input(name, name_len), Out(value));
    gossiper.get(value, |state| counter_named(state.gossiper.counters()?, name.bytes()?))
}

/// Create an iterator over all counters of the gossiper: members by state, lag, keys, traffic,
/// refusals and errors. Future versions may add names. Free `*counters` with
/// `plasmid_counters_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_counters(
    gossiper: *const plasmid_gossiper,
    counters: *mut *mut plasmid_counters,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(counters));
    gossiper.create(counters, |state| Ok(Mutex::new(state.gossiper.counters()?.into_iter())))
}

/// Get the gossiper's counters in the text format of Prometheus. Serve the text with the content
/// type `text/plain; version=0.0.4`. Free `*text` with `plasmid_bytes_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_metrics(
    gossiper: *const plasmid_gossiper,
    text: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(text));
    gossiper.create(text, |state| Ok(state.gossiper.metrics()?.into_bytes()))
}

/// Get the gossiper's current problems, each as one line that ends in a newline. The text is empty
/// if there are none. A problem is, for example, a silent seed, a sender with another secret, a
/// slow link, or members with different limits. Free `*text` with `plasmid_bytes_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_problems(
    gossiper: *const plasmid_gossiper,
    text: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(text));
    gossiper.create(text, |state| Ok(problem_lines(state.gossiper.problems()?).into_bytes()))
}

/// Get a diagnostic report as JSON: the host's id, the counters, the members, the open channels,
/// the current problems and the last warning of each kind. Free `*text` with `plasmid_bytes_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_report(
    gossiper: *const plasmid_gossiper,
    text: *mut *mut plasmid_bytes,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(text));
    gossiper.create(text, |state| Ok(state.gossiper.report()?.into_bytes()))
}
