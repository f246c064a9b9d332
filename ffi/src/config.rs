//! `plasmid_config`: the options of hosts and nodes, and the setters for single options.

use std::ffi::c_void;
use std::sync::{Mutex, MutexGuard};

use plasmid::Settings;

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::handle::{self, Handle, Inner, Object, Ref, free, impl_handle};
use crate::status::{Failure, Outcome, plasmid_status};
use crate::sys;

/// When not all updates fit in a message, send all updates of one participant before those of the
/// next, starting with the participant that has the most pending updates.
pub const PLASMID_ORDERING_DEPTH: u32 = 0;

/// When not all updates fit in a message, send the oldest pending update of every participant, then
/// the second oldest, and so on.
pub const PLASMID_ORDERING_BREADTH: u32 = 1;

/// Summarise the host's state as a digest or as a sketch, whichever is smaller.
pub const PLASMID_DIGESTS_SMALLEST: u32 = 0;

/// Always summarise the host's state as a digest, which grows with the number of participants.
pub const PLASMID_DIGESTS_PLAIN: u32 = 1;

/// Summarise the host's state as a sketch whenever one fits in the message. For tests.
pub const PLASMID_DIGESTS_SKETCH: u32 = 2;

/// The options for a node, a gossiper or a plain host. A config is thread-safe.
///
/// A new node or host copies the options, so the config can then be reused, changed or freed.
///
/// Errors are sticky: once a setter has failed, `plasmid_node_new` and `plasmid_host_new` return
/// the same error for this config. So you can set all options, and check only the final call.
pub struct plasmid_config {
    inner: Inner<LockedSettings>,
}
impl_handle!(plasmid_config, LockedSettings);

/// The object behind a `plasmid_config`. Concurrent calls block instead of returning
/// `PLASMID_BUSY`.
#[derive(Default)]
pub(crate) struct LockedSettings(Mutex<Draft>);

#[derive(Default)]
pub(crate) struct Draft {
    settings: Settings,
    pub(crate) keeps_events: bool,
    /// The error of the first setter that failed. It is returned instead of a new host or node,
    /// which would otherwise silently run without the requested option.
    first_error: Option<Failure>,
}

impl Ref<'_, plasmid_config> {
    /// Runs the setter `work`, and records its error if it is the config's first.
    pub(crate) fn set(self, work: impl FnOnce(&mut Settings) -> Outcome) -> plasmid_status {
        self.call(|mut draft| {
            work(&mut draft.settings).inspect_err(|failure| {
                draft.first_error.get_or_insert_with(|| failure.clone());
            })
        })
    }
}

impl Object for LockedSettings {
    type Guard<'a> = MutexGuard<'a, Draft>;

    fn acquire(&self) -> Outcome<MutexGuard<'_, Draft>> {
        self.0.lock().map_err(|_| Failure::panicked())
    }
}

/// Creates the handle of a host or a node from `config`. A NULL config means the default options.
pub(crate) fn create_from_config<H: Handle>(
    config: Ref<'_, plasmid_config>,
    out: Out<*mut H>,
    create: impl FnOnce(Settings) -> Outcome<H::Object>,
) -> plasmid_status {
    sys::detect_forks();
    if config.is_null() {
        handle::create(out, || create(Settings::new()))
    } else {
        config.create(out, |draft| match &draft.first_error {
            Some(failure) => Err(failure.clone()),
            None => create(draft.settings.clone()),
        })
    }
}

/// Create a config with the default options. Free `*config` with `plasmid_config_free`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_new(config: *mut *mut plasmid_config) -> plasmid_status {
    from_c!(Out(config));
    handle::create(config, || Ok(LockedSettings::default()))
}

/// Free a config. NULL is allowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_free(config: *mut plasmid_config) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(config) };
}

/// Copy the config's latest error text for `status` to `out`. See `plasmid_host_error`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_error(
    config: *const plasmid_config,
    status: plasmid_status,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(config), Buffer(out, out_cap, out_len));
    config.copy_error(status, out)
}

/// Set the cluster name, which can contain any bytes. Nodes that have the same cluster name and can
/// reach each other form one cluster. A host refuses messages from other clusters with
/// `PLASMID_FOREIGN`.
///
/// Default: empty. A node requires a name. A host without a node does not.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_cluster(
    config: *mut plasmid_config,
    name: *const c_void,
    name_len: usize,
) -> plasmid_status {
    from_c!(Ref(config), Input(name, name_len));
    config.set(|settings| Ok(settings.set("cluster", name.bytes()?)?))
}

/// Set which updates are sent first when not all fit in a message: `PLASMID_ORDERING_DEPTH`
/// (default) or `PLASMID_ORDERING_BREADTH`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_ordering(
    config: *mut plasmid_config,
    ordering: u32,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "ordering", ordering) }
}

/// Set how the host summarises its state for peers: `PLASMID_DIGESTS_SMALLEST` (default),
/// `PLASMID_DIGESTS_PLAIN` or `PLASMID_DIGESTS_SKETCH`.
///
/// A digest lists the version of each participant. A sketch is a compact form whose size depends on
/// the number of differences between the hosts. Every host can read both.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_digests(
    config: *mut plasmid_config,
    digests: u32,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "digests", digests) }
}

/// Enable (1) or disable (0) Zstandard compression of large messages on streams. Default: 0.
///
/// Both ends must enable it. Compression costs CPU time, so use it where bandwidth is expensive.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_compression(
    config: *mut plasmid_config,
    compression: u32,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "compression", compression) }
}

/// Enable (1) or disable (0) protection against amplification attacks. All hosts of a cluster must
/// use the same value. Default: 1.
///
/// When enabled, the answer to a datagram is at most three times as long as the datagram. Otherwise
/// an attacker could forge a sender address to flood a victim with large answers. To leave space
/// for answers, hosts pad their requests to at most a third of the budget, and do not answer
/// requests that are too short. A message counts as a datagram if its budget is at most 65,535
/// bytes.
///
/// When disabled, there is no padding, and answers can use the whole budget. This saves bandwidth
/// on networks where sender addresses cannot be forged.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_pad_datagrams(
    config: *mut plasmid_config,
    pad_datagrams: u32,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "pad_datagrams", pad_datagrams) }
}

/// Enable (1) or disable (0) history. Default: 0 for a node, 1 for a host without a node.
///
/// With history, the host stores and sends replaced values until their owner compacts its map.
/// Without history, it stores and sends only the newest value of each key, which is much cheaper
/// for keys that change often.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_history(
    config: *mut plasmid_config,
    history: u32,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "history", history) }
}

/// Enable (1) or disable (0) automatic compaction of the host's own map. Default: 1.
///
/// When enabled, the host removes replaced values and tombstones (records of deleted keys) once
/// they make up more than half of the map. It also removes old tombstones: see
/// `plasmid_config_set_tombstone_age_ms`. When disabled, the map grows with every change until you
/// call `plasmid_host_compact`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_auto_compact(
    config: *mut plasmid_config,
    auto_compact: u32,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "auto_compact", auto_compact) }
}

/// Set the age at which automatic compaction removes the host's own tombstones, in milliseconds. 0
/// disables removal by age. Default: 3,600,000 (one hour).
///
/// This has no effect if `plasmid_config_set_auto_compact` is disabled.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_tombstone_age_ms(
    config: *mut plasmid_config,
    age_ms: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "tombstone_age_ms", age_ms) }
}

/// Set how long a participant can be silent before it is evicted, in milliseconds. 0 disables
/// automatic eviction. Default: 3,600,000 (one hour) for a node, 0 for a host without a node.
///
/// An evicted participant that is still running rejoins automatically. Eviction can take up to
/// twice this period, or four times if several participants are silent at once. The period is 24
/// times as long for a stopped member (`PLASMID_MEMBER_STOPPED`). Time during which this process
/// was not running does not count.
///
/// Without a node, every host must call `plasmid_host_tick` at least four times per period. In a
/// cluster of N hosts, evidence that a participant is alive is about N/4 rounds old, so the period
/// must be many times longer than that. For example, ten hosts at one round per second need at
/// least 30,000, and three hosts at five rounds per second need 2,000.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_evict_after_ms(
    config: *mut plasmid_config,
    silence_ms: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "evict_after_ms", silence_ms) }
}

/// Set how far the generation of another participant may be ahead of the host's clock, in
/// milliseconds. Default: 31,536,000,000 (one year).
///
/// This assumes that generations are timestamps, as they are by default. The host refuses a
/// generation that is further ahead, because it comes from a broken clock and no correct generation
/// could ever replace it. The same limit applies to writes to the shared map: see
/// `plasmid_shared_refusals`.
///
/// With 0, or before the first `plasmid_host_tick`, the host refuses only generations above 2^62,
/// which corresponds to the year 4199.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_generation_ahead_ms(
    config: *mut plasmid_config,
    ahead_ms: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "generation_ahead_ms", ahead_ms) }
}

/// Set the participant's initial generation, which must be below 2^63. Default: the Unix time in
/// milliseconds times 2^16, plus 16 random bits. Not allowed for nodes.
///
/// The generation must increase each time the participant starts without its earlier state, because
/// peers replace their old copy only when they see a newer generation. A host loaded from a file or
/// a snapshot continues with the stored generation or a higher one.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_generation(
    config: *mut plasmid_config,
    generation: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "generation", generation) }
}

/// Set the nonce, which distinguishes this process from another one with the same id and
/// generation. Set it only for reproducible runs. Default: random for each host. Not allowed for
/// nodes.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_nonce(
    config: *mut plasmid_config,
    nonce: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "nonce", nonce) }
}

/// Set the seed of the host's random number generator. Default: random for each host. Not allowed
/// for nodes.
///
/// Given the same generation, nonce, seed and calls, a host produces the same messages. This option
/// is unrelated to the seed addresses of `plasmid_config_add_seed`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_seed(
    config: *mut plasmid_config,
    seed: u64,
) -> plasmid_status {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { set(config, "seed", seed) }
}

/// Sets the numeric option `name`.
///
/// # Safety
///
/// `config` must meet the requirements of [`Ref::new`].
pub(crate) unsafe fn set(
    config: *const plasmid_config,
    name: &'static str,
    value: impl Into<u64>,
) -> plasmid_status {
    // SAFETY: the caller guarantees that `config` is NULL or a valid handle.
    let config = unsafe { Ref::new(config) };
    config.set(|settings| Ok(settings.set(name, value.into())?))
}
