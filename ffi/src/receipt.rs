//! Waiting until peers have a host's state: in one call, or with a `plasmid_receipt`.

use std::sync::Mutex;
use std::time::Instant;

use plasmid::{Host, Quorum, WaitSeen};

use crate::boundary::{Out, from_c};
use crate::cancel::in_slices;
use crate::handle::{Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::news::timeout;
use crate::status::{Outcome, plasmid_status};

fn begin(host: &Host, version: u64, peers: u64) -> Outcome<WaitSeen> {
    let given = |number: u64| Some(number).filter(|number| *number > 0);
    Ok(host.begin_wait_seen(given(version), given(peers))?)
}

/// Block until this host's state has been replicated to other hosts, so that it survives the exit
/// of this process. A node or another thread must keep gossiping during the call.
///
/// If `version` is not 0, wait until the peers have the host's own map up to that version. If it is
/// 0, wait until they have the host's entire state as of this call, including shared keys and
/// copies of other maps. Without a node, only rounds on streams can confirm the entire state. If
/// this host is the initiator, the stream must use `PLASMID_PUSH_PULL`. A round in which the peer
/// lacked something counts after the next round on that stream.
///
/// `peers` is the number of hosts to wait for. 0 means three, or all live peers if there are fewer,
/// but at least one. With 0, a node also waits for another machine while one is alive.
/// `plasmid_receipt_new_by` can demand more.
/// A `timeout_ms` of `UINT64_MAX` means no timeout.
///
/// A wait that has timed out goes on for ten seconds. A call with the same `version` and `peers`
/// then continues it, so repeated short waits end as one long wait does. A wait for the entire
/// state starts anew if this host has written meanwhile. An event loop that keeps writing uses a
/// `plasmid_receipt`.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: the timeout expired, or a signal handler ran in this thread. The error
///   text names a host that has not confirmed the state. Signals do not affect a
///   `plasmid_receipt`.
/// - `PLASMID_LIMIT`: peers refuse a write, and too few others are left. The error text names them
///   and their limit.
/// - `PLASMID_CLOSED`: the host was closed before or during the call.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_wait_seen(
    host: *const plasmid_host,
    version: u64,
    peers: u64,
    timeout_ms: u64,
) -> plasmid_status {
    from_c!(Ref(host));
    host.call(|host| {
        let waiting = begin(host, version, peers)?;
        if waiting.wait_or_signal(timeout(timeout_ms))? {
            return Ok(());
        }
        Err(waiting.timed_out()?.into())
    })
}

/// A pending `plasmid_host_wait_seen`. It collects confirmations until it is freed, even while no
/// thread waits. Only one thread at a time can use a receipt.
pub struct plasmid_receipt {
    inner: Inner<Mutex<WaitSeen>>,
}
impl_handle!(plasmid_receipt, Mutex<WaitSeen>);

/// Start to collect confirmations, without blocking. `version` and `peers` are those of
/// `plasmid_host_wait_seen`. Like that function, this continues a wait that has just timed out.
///
/// Free `*receipt` with `plasmid_receipt_free` as soon as you have the result, because a node
/// keeps asking its peers while a receipt exists.
///
/// Returns `PLASMID_CLOSED` if the host is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_receipt_new(
    host: *const plasmid_host,
    version: u64,
    peers: u64,
    receipt: *mut *mut plasmid_receipt,
) -> plasmid_status {
    from_c!(Ref(host), Out(receipt));
    host.create(receipt, |host| Ok(Mutex::new(begin(host, version, peers)?)))
}

/// Like `plasmid_receipt_new`, with two more choices.
///
/// A `peers` of `UINT64_MAX` means all live members. A node first waits until it is ready, and then
/// needs no confirmation if it is alone.
///
/// Nodes on `machines` machines other than this one must confirm too. With 1, the state survives
/// the loss of this machine.
///
/// Errors:
/// - `PLASMID_INVALID_ARGUMENT`: `machines` is not 0, and the host has no node.
/// - `PLASMID_CLOSED`: the host is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_receipt_new_by(
    host: *const plasmid_host,
    version: u64,
    peers: u64,
    machines: u64,
    receipt: *mut *mut plasmid_receipt,
) -> plasmid_status {
    from_c!(Ref(host), Out(receipt));
    let quorum = Quorum::default().machines(machines);
    let quorum = match peers {
        0 => quorum,
        u64::MAX => quorum.all_peers(),
        count => quorum.peers(count),
    };
    let version = Some(version).filter(|version| *version > 0);
    host.create(receipt, |host| Ok(Mutex::new(host.begin_wait_seen_by(version, quorum)?)))
}

/// Block until enough hosts have confirmed the state, for at most `timeout_ms`. `UINT64_MAX` means
/// no timeout. Signals neither shorten nor extend the wait.
///
/// An event loop can call this with a timeout of 0 whenever the host's `plasmid_news` is signalled.
/// A receipt then needs no descriptor.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: the timeout expired. The error text names a host that has not confirmed
///   the state. A later call continues the wait.
/// - `PLASMID_LIMIT`: peers refuse a write, and too few others are left.
/// - `PLASMID_CLOSED`: the host was closed before enough hosts had confirmed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_receipt_wait(
    receipt: *mut plasmid_receipt,
    timeout_ms: u64,
) -> plasmid_status {
    from_c!(Ref(receipt));
    in_slices(timeout_ms, |time| {
        receipt.call(|waiting| {
            let start = Instant::now();
            while !waiting.wait_or_signal(Some(time.saturating_sub(start.elapsed())))? {
                if start.elapsed() >= time {
                    return Err(waiting.timed_out()?.into());
                }
            }
            Ok(())
        })
    })
}

/// Free a receipt. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_receipt_free(receipt: *mut plasmid_receipt) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(receipt) };
}
