//! `plasmid_node`: a host that discovers its cluster and gossips in a background thread.

use std::ffi::c_void;
use std::sync::Arc;
use std::time::Duration;

use plasmid::{Host, Node, NodeBuilder, OptionValue, Settings};

use crate::boundary::{Buffer, Input, Out, from_c};
use crate::cancel::in_slices;
use crate::config::{create_from_config, plasmid_config};
use crate::handle::{Concurrent, Inner, Ref, free, impl_handle};
use crate::host::plasmid_host;
use crate::status::{Failure, Outcome, plasmid_status};

/// A running member of a cluster. Its background thread discovers the other members and stays in
/// sync with them. Use `plasmid_node_host` to read and write its state. A node is thread-safe.
pub struct plasmid_node {
    inner: Inner<Arc<Node>>,
}
impl_handle!(plasmid_node, Arc<Node>);

impl Concurrent for Arc<Node> {}

fn keeps_events(config: Ref<'_, plasmid_config>) -> bool {
    config.try_call(|draft| Ok(draft.keeps_events)).unwrap_or(false)
}

fn start(settings: Settings, keeps_events: bool) -> Outcome<Arc<Node>> {
    // A lookup of a name cannot be stopped, so its thread can outlive the node and all handles.
    crate::sys::stay_loaded();
    // The crate would report `PLASMID_ADDRESS`, and name no C function.
    if settings.config().cluster.is_empty() {
        return Err(Failure::invalid(
            "a node needs the name of its cluster: call plasmid_config_set_cluster, or set \
             PLASMID_CLUSTER for a node that reads the environment",
        ));
    }
    let node = NodeBuilder::from(settings).start()?;
    if !keeps_events {
        node.set_printer(Some(plasmid::try_warn));
    }
    Ok(Arc::new(node))
}

/// Start a node. `config` must have a cluster name. The call does not wait for other nodes, so it
/// succeeds even if there are none. Free `*node` with `plasmid_node_free`, even on failure.
///
/// `id` must be unique in the cluster, and at most `PLASMID_MAX_ID_BYTES` long. Pass (NULL, 0) for
/// the default: the option `id`, or else the id stored in the node's file, or else the hostname and
/// port, as in `web-1:7527`.
///
/// By default, a node communicates only with nodes on the same machine. To include other machines,
/// give it a secret (`plasmid_config_add_secret`) or a listen address
/// (`plasmid_config_set_listen`). With `plasmid_config_set_accept_unsealed` enabled, only a listen
/// address has this effect.
///
/// Errors:
/// - `PLASMID_ADDRESS`: the node cannot listen on its address, or cannot use a seed.
/// - `PLASMID_INVALID_ARGUMENT`: the config has no cluster name, or has an option that is not
///   allowed for nodes.
/// - `PLASMID_INTERNAL`: the process forbids threads, or has too many. A gossiper needs none.
/// - The errors of `plasmid_host_new`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_new(
    id: *const c_void,
    id_len: usize,
    config: *const plasmid_config,
    node: *mut *mut plasmid_node,
) -> plasmid_status {
    from_c!(Input(id, id_len), Ref(config), Out(node));
    let keeps_events = keeps_events(config);
    create_from_config(config, node, |mut settings| {
        if let id @ [_, ..] = id.bytes()? {
            settings.set("id", id)?;
        }
        start(settings, keeps_events)
    })
}

/// Start a node with the options of the environment variables: `PLASMID_CLUSTER`, `PLASMID_SEEDS`,
/// `PLASMID_SECRETS` and so on. They override the options in `defaults`, which may be NULL, and is
/// not changed. Free `*node` with `plasmid_node_free`, even on failure.
///
/// The rules and errors are those of `plasmid_config_read_env` and `plasmid_node_new`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_from_env(
    defaults: *const plasmid_config,
    node: *mut *mut plasmid_node,
) -> plasmid_status {
    from_c!(Ref(defaults), Out(node));
    let keeps_events = keeps_events(defaults);
    create_from_config(defaults, node, |mut settings| {
        settings.read_env()?;
        start(settings, keeps_events)
    })
}

/// Free a node. NULL is allowed. If the node is still running, this closes it like
/// `plasmid_node_close`, but ignores errors. See also `plasmid_node_owning_host`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_free(node: *mut plasmid_node) {
    // SAFETY: the C program passes a valid handle, as the header requires.
    unsafe { free(node) };
}

/// Copy the node's latest error text for `status` to `out`. See `plasmid_host_error`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_error(
    node: *const plasmid_node,
    status: plasmid_status,
    out: *mut c_void,
    out_cap: usize,
    out_len: *mut usize,
) -> plasmid_status {
    from_c!(Ref(node), Buffer(out, out_cap, out_len));
    node.copy_error(status, out)
}

/// Create a handle to the node's host, for reading and writing the cluster's state. It works with
/// every function that takes a host. The node calls `plasmid_host_tick` automatically.
///
/// Free `*host` with `plasmid_host_free`. The host can outlive the node, but becomes read-only when
/// the node is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_host(
    node: *const plasmid_node,
    host: *mut *mut plasmid_host,
) -> plasmid_status {
    from_c!(Ref(node), Out(host));
    node.create(host, |node| Ok(Host::clone(node.host())))
}

/// Like `plasmid_node_host`, but the new host shares the ownership of the node. So does every
/// handle that is created from this host, such as a reader of changes. Use this function if a
/// garbage collector frees the handles, because it may free a node whose host is still in use.
///
/// `plasmid_node_free` then does not close the node while another owner exists. Freeing the last
/// owner closes it, and blocks like `plasmid_node_close`. That function still closes the node at
/// once.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_owning_host(
    node: *const plasmid_node,
    host: *mut *mut plasmid_host,
) -> plasmid_status {
    from_c!(Ref(node), Out(host));
    node.create_owning(host, |node| Ok((Host::clone(node.host()), Some(node.clone()))))
}

/// Block until the node has found another node and received that node's entire state, for at most
/// `timeout_ms`. `UINT64_MAX` means no timeout. Most programs need `plasmid_node_wait_ready`
/// instead. An event loop can call either with a timeout of 0.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: the timeout expired. The error text gives the reason, such as an
///   unreachable seed. The node keeps trying in the background.
/// - `PLASMID_CLOSED`: the node is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_wait_joined(
    node: *mut plasmid_node,
    timeout_ms: u64,
) -> plasmid_status {
    from_c!(Ref(node));
    in_slices(timeout_ms, |time| node.call(|node| Ok(node.wait_joined(time)?)))
}

/// Block until the node has the state of its cluster, and set `*has_state` to 1. As soon as it is
/// clear that nobody has any state, set it to 0 instead. `has_state` may be NULL. A `timeout_ms` of
/// `UINT64_MAX` means no timeout.
///
/// An event loop can call this with a timeout of 0 whenever the host's `plasmid_news` is signalled.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: the timeout expired. The error text gives the reason, such as a seed that
///   stays silent. The node keeps trying in the background.
/// - `PLASMID_CLOSED`: the node is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_wait_ready(
    node: *mut plasmid_node,
    timeout_ms: u64,
    has_state: *mut u32,
) -> plasmid_status {
    from_c!(Ref(node), Out(has_state));
    in_slices(timeout_ms, |time| {
        node.call(|node| {
            has_state.put_if_wanted(node.wait_ready(time)?.into());
            Ok(())
        })
    })
}

/// Shut down a node. The node first sends its state to three other nodes, or to all if there are
/// fewer. docs/lifecycle.md says how long that can take.
/// Closing it again does nothing. An event loop calls `plasmid_node_begin_close` instead.
///
/// A node with a file (`plasmid_config_set_path`) remains a member, and can be restarted from that
/// file. A node without a file leaves the cluster, and its keys disappear.
///
/// Errors, after which the node is closed too:
/// - `PLASMID_UNCONFIRMED`: its shared writes or messages may be lost, and the cluster may live on.
/// - `PLASMID_STORE`: the file cannot be written.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_close(node: *mut plasmid_node) -> plasmid_status {
    from_c!(Ref(node));
    node.call(|node| Ok(node.close()?))
}

/// Start `plasmid_node_close`, without blocking. Later writes return `PLASMID_CLOSED`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_begin_close(node: *mut plasmid_node) -> plasmid_status {
    from_c!(Ref(node));
    node.call(|node| {
        node.begin_close();
        Ok(())
    })
}

/// Block until the node is closed, for at most `timeout_ms`. Freeing it does not block afterwards.
/// An event loop can call this with a timeout of 0 whenever the host's `plasmid_news` is signalled.
///
/// Errors:
/// - `PLASMID_TIMED_OUT`: the node still runs.
/// - The errors of `plasmid_node_close`.
#[must_use]
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_wait_closed(
    node: *mut plasmid_node,
    timeout_ms: u64,
) -> plasmid_status {
    from_c!(Ref(node));
    in_slices(timeout_ms, |time| node.call(|node| Ok(node.wait_closed(time)?)))
}

/// Leave the cluster, and close the node. This blocks until three other nodes, or all if there are
/// fewer, have confirmed the departure. Only a node with a file needs this function: a node without
/// one leaves when it is closed.
///
/// A node that is later started with the same file rejoins with an empty map.
///
/// An event loop takes three steps instead: `plasmid_host_leave`, a `plasmid_receipt` for the
/// entire state, and then `plasmid_node_begin_close`.
///
/// Returns `PLASMID_TIMED_OUT` if too few nodes confirm within `timeout_ms`. The node is closed
/// even then.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_leave(
    node: *mut plasmid_node,
    timeout_ms: u64,
) -> plasmid_status {
    from_c!(Ref(node));
    node.call(|node| Ok(node.leave(Duration::from_millis(timeout_ms))?))
}

/// Add a seed to a running node, without waiting for a connection. See `plasmid_config_add_seed`
/// for the format of `address`.
///
/// Returns `PLASMID_ADDRESS` if the node cannot use the seed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_node_join(
    node: *mut plasmid_node,
    address: *const c_void,
    address_len: usize,
) -> plasmid_status {
    from_c!(Ref(node), Input(address, address_len));
    node.call(|node| Ok(node.join(&[text(&address)?])?))
}

/// Add a seed: an address at which the node looks for its cluster. Default: none.
///
/// Nodes on the same machine find each other without seeds. To reach other machines, one seed is
/// enough, and the node at that address need not be running yet. Without a port, a seed names a
/// machine, on which the node tries the default ports from 7527.
///
/// `address` is one of:
/// - An IP address, such as `10.0.0.7:7527`.
/// - A DNS name, such as `plasmid.default.svc`. All of its addresses are used.
/// - A file with one address or name per line, such as `file:/etc/plasmid/seeds`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_add_seed(
    config: *mut plasmid_config,
    address: *const c_void,
    address_len: usize,
) -> plasmid_status {
    from_c!(Ref(config), Input(address, address_len));
    config.set(|settings| {
        let mut seeds = vec![text(&address)?];
        if let Some(OptionValue::List(earlier)) = settings.get("seeds") {
            seeds.splice(..0, earlier.iter().cloned());
        }
        Ok(settings.set("seeds", seeds)?)
    })
}

/// Set the address on which a node listens, such as `0.0.0.0` or `10.0.0.7:7527`. Without a port,
/// the node uses the first free port from 7527 upwards. With an empty address, the node does not
/// listen, and only opens outbound connections.
///
/// By default, a node with secrets listens on all interfaces. A node without secrets, or with
/// `plasmid_config_set_accept_unsealed` enabled, links only with its own user on its own machine.
/// An address lifts that rule.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_listen(
    config: *mut plasmid_config,
    address: *const c_void,
    address_len: usize,
) -> plasmid_status {
    from_c!(Ref(config), Input(address, address_len));
    config.set(|settings| Ok(settings.set("listen", text(&address)?)?))
}

/// Set the address that other nodes use to connect to this node, such as `203.0.113.7:7527`.
/// Default: empty, which detects the address automatically. Set it only where detection cannot
/// work, for example behind a router with port forwarding.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_advertise(
    config: *mut plasmid_config,
    address: *const c_void,
    address_len: usize,
) -> plasmid_status {
    from_c!(Ref(config), Input(address, address_len));
    config.set(|settings| {
        match text(&address)?.as_str() {
            "" => settings.unset("advertise"),
            address => settings.set("advertise", address)?,
        }
        Ok(())
    })
}

/// Make a node keep its events for `plasmid_node_event` from its start. By default, it also prints
/// them to standard error until the first call of that function. A host ignores this.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_keep_events(config: *mut plasmid_config) -> plasmid_status {
    from_c!(Ref(config));
    config.call(|mut draft| {
        draft.keeps_events = true;
        Ok(())
    })
}

fn text(address: &Input<'_>) -> Outcome<String> {
    let text = String::from_utf8(address.bytes()?.to_vec());
    text.map_err(|_| Failure::invalid("the address is not UTF-8"))
}
