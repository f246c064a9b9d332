//! Monitoring a node: its members, address, events and statistics.

use std::ffi::c_void;
use std::ops::Range;
use std::sync::Mutex;
use std::time::Duration;

use plasmid::{Event, MemberState, Node, Stats};

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::handle::{Inner, Ref, free, impl_handle};
use crate::iterate::exhausted;
use crate::node::plasmid_node;
use crate::read::or_not_found;
use crate::rows::Rows;
use crate::slice::plasmid_slice;
use crate::status::{Outcome, plasmid_status};

/// The member is running and reachable, as far as this node knows.
pub const PLASMID_MEMBER_ALIVE: u32 = 1;

/// The member may not be running. A node says so only of a member that is known from a state file,
/// and that nobody has heard since. A gossiper or a program can also doubt other members.
pub const PLASMID_MEMBER_SUSPECT: u32 = 2;

/// The member does not answer. Its process has probably ended.
pub const PLASMID_MEMBER_FAILED: u32 = 3;

/// The member was closed, but may restart from its file.
pub const PLASMID_MEMBER_STOPPED: u32 = 4;

/// An iterator over the members of a cluster. Later changes do not affect it.
pub struct plasmid_members {
    inner: Inner<Mutex<Rows<MemberRow>>>,
}
impl_handle!(plasmid_members, Mutex<Rows<MemberRow>>);

pub(crate) struct MemberRow {
    id: Range<usize>,
    state: u32,
    address: Option<Range<usize>>,
}

/// One member of a cluster, as returned by `plasmid_members_next`.
#[repr(C)]
pub struct plasmid_member {
    /// The id of the member. Host functions take it as their `participant` argument.
    pub id: plasmid_slice,
    /// One of the `PLASMID_MEMBER_*` constants. Treat an unknown value as `PLASMID_MEMBER_SUSPECT`.
    pub state: u32,
    /// For a node, the address at which the member accepts connections, such as `10.0.0.7:7527`.
    /// For a gossiper, the address at which it calls the member. `address.data` is NULL if there is
    /// none.
    pub address: plasmid_slice,
}

/// The statistics of a node. All fields except `peers` are cumulative counters. Zero the struct
/// before use: `plasmid_stats stats = {0};`.
#[repr(C)]
pub struct plasmid_stats {
    /// The number of peers with which the node has a working connection.
    pub peers: u64,
    /// The number of completed rounds.
    pub rounds: u64,
    /// The number of bytes that the node has received.
    pub bytes_in: u64,
    /// The number of bytes that the node has sent.
    pub bytes_out: u64,
}

/// Create an iterator over all members that have not left or been evicted, including this node.
/// Free `*members` with `plasmid_members_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_members(
    node: *const plasmid_node,
    members: *mut *mut plasmid_members,
) -> plasmid_status {
    from_c!(Ref(node), Out(members));
    node.create(members, |node| {
        let mut rows = Rows::new();
        for member in node.members()? {
            let address = member.addresses.first().map(|address| address.to_string().into_bytes());
            push_member(&mut rows, &member.id, member.state, address.as_deref());
        }
        Ok(Mutex::new(rows))
    })
}

pub(crate) fn push_member(
    rows: &mut Rows<MemberRow>,
    id: &[u8],
    state: MemberState,
    address: Option<&[u8]>,
) {
    let id = rows.copy(id);
    let address = address.map(|address| rows.copy(address));
    rows.push(MemberRow { id, state: state_of(state), address });
}

pub(crate) const fn state_of(state: MemberState) -> u32 {
    match state {
        MemberState::Alive => PLASMID_MEMBER_ALIVE,
        MemberState::Suspect => PLASMID_MEMBER_SUSPECT,
        MemberState::Failed => PLASMID_MEMBER_FAILED,
        MemberState::Stopped => PLASMID_MEMBER_STOPPED,
    }
}

/// Get the next member. Its id and its address stay valid until the next call on this iterator.
///
/// Returns `PLASMID_NOT_FOUND` at the end.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_members_next(
    members: *mut plasmid_members,
    member: *mut plasmid_member,
) -> plasmid_status {
    from_c!(Ref(members), Out(member));
    members.get(member, |mut members| {
        let (next, bytes) = members.next().ok_or_else(exhausted)?;
        Ok(plasmid_member {
            id: plasmid_slice::lend(Some(&bytes[next.id.clone()])),
            state: next.state,
            address: plasmid_slice::lend(next.address.clone().map(|address| &bytes[address])),
        })
    })
}

/// Free an iterator over members. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_members_free(members: *mut plasmid_members) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(members) };
}

/// Copy the machine of the member `id` to `out`: twelve hexadecimal digits that are the same for
/// all nodes of one machine. They can change when the machine restarts.
///
/// Returns `PLASMID_NOT_FOUND` if the member is unknown, or does not tell its machine.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_machine_of(
    node: *const plasmid_node,
    id: *const c_void,
    id_len: usize,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(node), Input(id, id_len), Buffer(out, out_cap, out_len));
    node.call(|node| {
        let out = out.check()?;
        let place = node.place(id.bytes()?)?;
        out.put(or_not_found(place.machine(), "this member has no known machine")?.as_bytes())
    })
}

/// Copy the option `zone` of the member `id` to `out`. It has at most 63 bytes.
///
/// Returns `PLASMID_NOT_FOUND` if the member is unknown, or has no zone.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_zone_of(
    node: *const plasmid_node,
    id: *const c_void,
    id_len: usize,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(node), Input(id, id_len), Buffer(out, out_cap, out_len));
    node.call(|node| {
        let out = out.check()?;
        let place = node.place(id.bytes()?)?;
        out.put(or_not_found(place.zone(), "this member has no known zone")?.as_bytes())
    })
}

/// Copy the address at which this node accepts connections, such as `10.0.0.7:7527`, to `out`.
///
/// Returns `PLASMID_NOT_FOUND` if the node does not listen, or does not know its address yet. A
/// node that listens on all interfaces learns its address from its first connection.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_address(
    node: *const plasmid_node,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(node), Buffer(out, out_cap, out_len));
    node.call(|node| {
        let out = out.check()?;
        let address =
            or_not_found(node.addresses().into_iter().next(), "this node has no known address")?;
        out.put(address.to_string().as_bytes())
    })
}

/// Wait for the node's next event, and copy its text to `out` and its sequence number to `*number`.
/// An event is a log message, usually about a problem and how to fix it.
///
/// Events are numbered consecutively from 1. `after` is the number of the last event that you have
/// read, or 0 at first. A node keeps its latest 256 events.
///
/// An event loop can call this with a timeout of 0 whenever the host's `plasmid_news` is signalled.
///
/// Returns `PLASMID_NOT_FOUND` if no event occurs within `timeout_ms`, or if the node is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_event(
    node: *const plasmid_node,
    after: u64,
    timeout_ms: u64,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
    number: *mut u64,
) -> plasmid_status {
    from_c!(Ref(node), Buffer(out, out_cap, out_len), Out(number));
    node.call(|node| {
        let out = out.check()?;
        let number = number.required()?;
        let event = next_event(node, after, timeout_ms)?;
        out.put(event.text.as_bytes())?;
        number.put(event.number);
        Ok(())
    })
}

pub(crate) fn next_event(node: &Node, after: u64, timeout_ms: u64) -> Outcome<Event> {
    node.set_printer(None);
    let events = node.events(after, Duration::from_millis(timeout_ms));
    events.into_iter().next().ok_or_else(exhausted)
}

/// Copy a diagnostic report to `out`, as JSON. It contains the node's id, addresses, statistics,
/// members, current problems and latest events.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_report(
    node: *const plasmid_node,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(node), Buffer(out, out_cap, out_len));
    node.call(|node| out.check()?.put(node.report()?.as_bytes()))
}

/// Copy the node's current problems to `out`, each as one line that ends in a newline. The text is
/// empty if there are none. A problem is a seed that fails, a file that cannot be written, or a
/// mismatch of the cluster name, the secrets or the limits.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_problems(
    node: *const plasmid_node,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(node), Buffer(out, out_cap, out_len));
    node.call(|node| out.check()?.put(problem_lines(node.problems()).as_bytes()))
}

pub(crate) fn problem_lines(problems: Vec<String>) -> String {
    // A problem can quote a path, which can contain a newline.
    problems.into_iter().map(|text| text.replace('\n', "\\n") + "\n").collect()
}

/// Get the statistics of a node. Pass `sizeof *stats` as `size`. The library writes at most that
/// many bytes.
///
/// `plasmid_node_counters` has these numbers and many more.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_stats(
    node: *const plasmid_node,
    stats: *mut plasmid_stats,
    size: usize,
) -> plasmid_status {
    let mut written = 0;
    // SAFETY: the C program passes valid pointers, as the header requires.
    let (node, out) =
        unsafe { (Ref::new(node), Buffer::new(stats.cast(), size, &raw mut written)) };
    node.call(|node| {
        let Stats { peers, rounds, bytes_in, bytes_out, .. } = node.stats();
        // The order must match the fields of `plasmid_stats`.
        let numbers = [peers, rounds, bytes_in, bytes_out].map(u64::to_ne_bytes);
        out.check()?.put_start(numbers.as_flattened())
    })
}
