//! `plasmid_gossiper`: a whole cluster over the program's own transport of datagrams.

use std::collections::VecDeque;
use std::ffi::c_void;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use plasmid::{Error, Gossiper, GossiperConfig, Host};

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::config::{create_from_config, plasmid_config};
use crate::handle::{Inner, Object, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::participant::millis;
use crate::status::{Failure, Outcome, plasmid_status};
use crate::write::own_time;

/// The maximum length of a gossiper's address, in bytes.
pub const PLASMID_MAX_ADDRESS_BYTES: usize = 255;

const _: () = assert!(PLASMID_MAX_ADDRESS_BYTES == plasmid::MAX_ADDRESS_BYTES);

/// Finds the peers of a host, keeps it up to date, and notices which members have failed. It has no
/// thread and no socket. An address is any bytes that your program can send to.
///
/// A gossiper is thread-safe, so a thread that has written a key can transmit at once.
pub struct plasmid_gossiper {
    inner: Inner<LockedGossiper>,
}
impl_handle!(plasmid_gossiper, LockedGossiper);

pub(crate) struct LockedGossiper {
    host: Host,
    state: Mutex<GossiperState>,
}

impl From<Gossiper> for LockedGossiper {
    fn from(gossiper: Gossiper) -> Self {
        let host = gossiper.host().clone();
        let state = GossiperState { gossiper, pending: VecDeque::new() };
        LockedGossiper { host, state: Mutex::new(state) }
    }
}

impl Object for LockedGossiper {
    type Guard<'a> = MutexGuard<'a, GossiperState>;

    fn acquire(&self) -> Outcome<Self::Guard<'_>> {
        // In a forked child, the lock may never be released.
        if self.host.is_inherited() {
            return Err(Error::Forked.into());
        }
        self.state.lock().map_err(|_| Failure::panicked())
    }
}

pub(crate) struct GossiperState {
    pub(crate) gossiper: Gossiper,
    /// The addresses and datagrams that the program has not taken yet.
    pending: VecDeque<(Vec<u8>, Vec<u8>)>,
}

/// The options of `plasmid_gossiper_new`. A field that is 0 selects its default.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct plasmid_gossiper_options {
    /// The maximum size of a datagram, the same for all members. Default: `PLASMID_DATAGRAM_BYTES`.
    pub budget: usize,
    /// The time between two rounds that this member starts, from 10 ms to a day. Default: a second,
    /// or a tenth of a shorter `failure_timeout_ms`.
    pub interval_ms: u64,
    /// The most that this member sends on average, and about the most that the others send to it.
    /// Default: no limit.
    pub bytes_per_second: u64,
    /// For how long this member can be silent before the others show it as failed. By default, that
    /// is the longest of 10 seconds, ten intervals, and the time to send ten full datagrams.
    pub failure_timeout_ms: u64,
    /// For how long a member can be silent before the host evicts it. `UINT64_MAX` evicts nobody.
    /// The default is 360 failure timeouts, and at least an hour. If the host has a time from
    /// `plasmid_config_set_evict_after_ms`, that time applies instead.
    pub evict_after_ms: u64,
}

impl plasmid_gossiper_options {
    fn config(self, address: &[u8]) -> GossiperConfig {
        let time = |ms| (ms > 0).then(|| Duration::from_millis(ms));
        let mut config = GossiperConfig::new(address);
        if self.budget > 0 {
            config.budget = self.budget;
        }
        config.interval = Duration::from_millis(self.interval_ms);
        config.bytes_per_second = self.bytes_per_second;
        config.failure_timeout = time(self.failure_timeout_ms);
        config.evict_after = match self.evict_after_ms {
            u64::MAX => Some(Duration::ZERO),
            ms => time(ms),
        };
        config
    }
}

/// Start to gossip for a host, which must have no other gossiper. The other members reach it at
/// `address`, which has 1 to `PLASMID_MAX_ADDRESS_BYTES` bytes. `options` may be NULL.
///
/// Free `*gossiper` with `plasmid_gossiper_free`. A gossiper can outlive its host.
///
/// Errors:
/// - `PLASMID_LIMIT`: the address or a time is out of range.
/// - `PLASMID_BUFFER_TOO_SHORT`: the budget is below `PLASMID_MIN_BUDGET`.
/// - `PLASMID_INVALID_ARGUMENT`: the host belongs to a node.
/// - `PLASMID_CLOSED`, `PLASMID_STORE`: as for `plasmid_host_set`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_new(
    host: *mut plasmid_host,
    address: *const c_void,
    address_len: usize,
    options: *const plasmid_gossiper_options,
    gossiper: *mut *mut plasmid_gossiper,
) -> plasmid_status {
    // SAFETY: the C program passes valid pointers, as the header requires.
    let (host, address, options, gossiper) = unsafe {
        (
            Ref::new(host),
            Input::new("address", address, address_len),
            (!options.is_null()).then(|| options.read_unaligned()),
            Out::new("gossiper", gossiper),
        )
    };
    host.create(gossiper, |host| {
        Ok(Gossiper::new(host, options.unwrap_or_default().config(address.bytes()?))?.into())
    })
}

/// Create a gossiper and its host from the options in `config`, such as `seeds`, `interval_ms`,
/// `failure_timeout_ms` and `secrets`. `plasmid_config_read_env` sets them from the environment.
/// The option `advertise` is the address at which the other members reach this one.
///
/// Free `*gossiper` with `plasmid_gossiper_free`, even on failure.
///
/// Errors:
/// - `PLASMID_INVALID_ARGUMENT`: `advertise` is missing, or the config has an option of nodes.
/// - The errors of `plasmid_host_new` and `plasmid_gossiper_new`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_from_config(
    config: *const plasmid_config,
    gossiper: *mut *mut plasmid_gossiper,
) -> plasmid_status {
    from_c!(Ref(config), Out(gossiper));
    create_from_config(config, gossiper, |settings| Ok(settings.create_gossiper()?.into()))
}

/// Like `plasmid_gossiper_from_config`, for a UDP socket that your program has bound to `local`.
/// The option `advertise` is needed only if the others cannot call `local`.
///
/// All addresses are numeric text, as in `10.0.0.7:7946` and `[fd00::7]:7946`. A seed can also be a
/// DNS name or `file:PATH`, and its default port is that of `local`. The gossiper looks these up
/// every ten seconds, in a short-lived thread.
///
/// Returns `PLASMID_ADDRESS` for an invalid address, or if other machines can reach `local` and
/// there is no secret.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_on_udp(
    config: *const plasmid_config,
    local: *const c_void,
    local_len: usize,
    gossiper: *mut *mut plasmid_gossiper,
) -> plasmid_status {
    from_c!(Ref(config), Input(local, local_len), Out(gossiper));
    create_from_config(config, gossiper, |settings| {
        // A lookup of a name cannot be stopped, so its thread can outlive all handles.
        crate::sys::stay_loaded();
        let local = String::from_utf8_lossy(local.bytes()?);
        Ok(settings.create_udp_gossiper(&local)?.into())
    })
}

/// Create a handle to the gossiper's host. Free `*host` with `plasmid_host_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_host(
    gossiper: *const plasmid_gossiper,
    host: *mut *mut plasmid_host,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(host));
    gossiper.create(host, |state| Ok(state.gossiper.host().clone()))
}

/// Free a gossiper. NULL is allowed. The host does not leave: see `plasmid_gossiper_has_left`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_free(gossiper: *mut plasmid_gossiper) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(gossiper) };
}

/// Add an address at which a member may be found. One seed is enough, and it may be the own
/// address. The next `plasmid_gossiper_transmit` calls it, even if it is a seed already. Beyond
/// 1,024 seeds, this replaces the oldest one after the first 64.
///
/// Returns `PLASMID_LIMIT` if the address is empty or too long.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_add_seed(
    gossiper: *mut plasmid_gossiper,
    address: *const c_void,
    address_len: usize,
) -> plasmid_status {
    from_c!(Ref(gossiper), Input(address, address_len));
    gossiper.call(|mut state| Ok(state.gossiper.add_seed(address.bytes()?)?))
}

/// Stop calling an address as a seed. A member at that address stays a member.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_remove_seed(
    gossiper: *mut plasmid_gossiper,
    address: *const c_void,
    address_len: usize,
) -> plasmid_status {
    from_c!(Ref(gossiper), Input(address, address_len));
    gossiper.call(|mut state| {
        state.gossiper.remove_seed(address.bytes()?);
        Ok(())
    })
}

/// Handle a datagram from the address `sender`, and tick the host with `now_ms`, the Unix time in
/// milliseconds. Call `plasmid_gossiper_transmit` next.
///
/// Anybody can send a datagram, so an invalid one is no error. The host counts it among its refused
/// messages, and warns at most once a minute. See `plasmid_host_keep_warnings`.
///
/// Errors:
/// - `PLASMID_INVALID_ARGUMENT`: `now_ms` looks like seconds.
/// - `PLASMID_CLOSED`: the host is closed. For a host with a file, see `plasmid_gossiper_has_left`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_receive(
    gossiper: *mut plasmid_gossiper,
    data: *const c_void,
    data_len: usize,
    sender: *const c_void,
    sender_len: usize,
    now_ms: u64,
) -> plasmid_status {
    from_c!(Ref(gossiper), Input(data, data_len), Input(sender, sender_len));
    gossiper.call(|mut state| {
        let data = data.bytes()?;
        let sender = sender.bytes()?;
        match own_time(state.gossiper.host(), now_ms)? {
            Some(now) => Ok(state.gossiper.receive_at(data, sender, now)?),
            None => Ok(state.gossiper.receive(data, sender)?),
        }
    })
}

/// Copy the next datagram to `out`, and the address to which you must send it to `address`. Both
/// lengths are 0 if there is none. Call this until then: after `plasmid_gossiper_receive`, after a
/// write, and at the timeout. It ticks the host with `now_ms`, so a host with a file can block.
///
/// `PLASMID_MAX_ADDRESS_BYTES` and the budget are always enough for the two buffers. Addresses come
/// from peers, so drop a datagram whose address you cannot use.
///
/// Errors:
/// - `PLASMID_BUFFER_TOO_SHORT`: one of the buffers is too short. Both lengths receive the required
///   capacities, and the datagram stays for the next call.
/// - The errors of `plasmid_gossiper_receive`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_transmit(
    gossiper: *mut plasmid_gossiper,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
    address: *mut c_void,
    address_cap: usize,
    address_len: *mut usize,
    now_ms: u64,
) -> plasmid_status {
    from_c!(
        Ref(gossiper),
        Buffer(out, out_cap, out_len),
        Buffer(address, address_cap, address_len)
    );
    gossiper.call(|mut state| {
        let out = out.check()?;
        let address = address.check_as("address", "address_len")?;
        state.gossiper.check_open()?;
        let now = own_time(state.gossiper.host(), now_ms)?;
        if state.pending.is_empty() {
            let datagrams = match now {
                Some(now) => state.gossiper.transmit_at(now)?,
                None => state.gossiper.transmit()?,
            };
            state.pending = datagrams.into();
        }
        let (to, datagram) = state.pending.pop_front().unwrap_or_default();
        let is_out_short = datagram.len() > out.capacity;
        if is_out_short || to.len() > address.capacity {
            let failures = (out.too_short(datagram.len()), address.too_short(to.len()));
            state.pending.push_front((to, datagram));
            return Err(if is_out_short { failures.0 } else { failures.1 });
        }
        address.put(&to)?;
        out.put(&datagram)
    })
}

/// Get the milliseconds from the last call until `plasmid_gossiper_transmit` has work, if nothing
/// arrives and nothing is written. They are at most 1,000, and 0 after the start of a wait for
/// confirmations.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_timeout(
    gossiper: *const plasmid_gossiper,
    ms: *mut u64,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(ms));
    gossiper.call(|state| {
        let timeout = if state.pending.is_empty() { millis(state.gossiper.timeout()) } else { 0 };
        ms.required()?.put(timeout);
        Ok(())
    })
}

/// Set `*flag` to 1 if the host has the members and the keys of its cluster, and to 0 otherwise. It
/// stays ready.
///
/// By default, the first hosts of a cluster are ready after three seconds. A host whose seeds are
/// all silent does not become ready, unless it is one of its seeds.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_is_ready(
    gossiper: *const plasmid_gossiper,
    flag: *mut u32,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(flag));
    gossiper.get(flag, |state| Ok(state.gossiper.is_ready().into()))
}

/// Set `*flag` to 1 if the program can stop after `plasmid_host_leave`, or after
/// `plasmid_host_close` of a host with a file, and to 0 otherwise. It can stop when a member that
/// stays has confirmed the host's whole state, or when nobody is left to tell. Set a deadline.
///
/// After such a close, the gossiper works for two more intervals, and at least two seconds, so that
/// its live members show the host as stopped.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_has_left(
    gossiper: *const plasmid_gossiper,
    flag: *mut u32,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(flag));
    gossiper.get(flag, |state| Ok((state.pending.is_empty() && state.gossiper.has_left()?).into()))
}

/// End the membership, and close the host. `*flag` receives 1 when that is done. Until then, keep
/// the gossiper running, and call this again whenever you have sent all its datagrams.
///
/// A host with a file stays a member, and the others show it as stopped. Any other host leaves. The
/// close ends when a member has confirmed the host's state, or after eight seconds. While that
/// state is still on its way, it lasts up to five minutes.
///
/// Errors, after which the host is closed:
/// - `PLASMID_UNCONFIRMED`: shared writes or messages of a host without a file may be lost.
/// - The errors of `plasmid_host_leave` and `plasmid_host_close`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_poll_close(
    gossiper: *mut plasmid_gossiper,
    flag: *mut u32,
) -> plasmid_status {
    from_c!(Ref(gossiper), Out(flag));
    gossiper.call(|mut state| {
        let flag = flag.required()?;
        flag.put(state.gossiper.poll_close()?.into());
        Ok(())
    })
}

/// Tell the gossiper that a datagram could not be sent to `address`. `reason` is a text such as
/// that of strerror(). The host warns of it at most once a minute, and the datagram counts as lost.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_gossiper_on_send_error(
    gossiper: *mut plasmid_gossiper,
    address: *const c_void,
    address_len: usize,
    reason: *const c_void,
    reason_len: usize,
) -> plasmid_status {
    from_c!(Ref(gossiper), Input(address, address_len), Input(reason, reason_len));
    gossiper.call(|state| {
        let reason = String::from_utf8_lossy(reason.bytes()?);
        Ok(state.gossiper.on_send_error(address.bytes()?, &reason)?)
    })
}
