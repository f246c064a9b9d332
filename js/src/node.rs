//! The functions that need a network: nodes, and the start of a gossiper on UDP. For reads and
//! writes, JavaScript uses the host from [`node_host`].

use std::time::Duration;

use napi::Result;
use napi::bindgen_prelude::{Env, Object};
use napi_derive::napi;
use plasmid::{Gossiper, Node, NodeBuilder};

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;
use crate::options;
use crate::promise::catch_panic;
use crate::value::{Count, Name, Number};

/// Starts a node. The environment `variables` override the options in `given`. If the calling
/// `Worker` ends, the handle is dropped, which closes the node.
#[napi(catch_unwind)]
pub fn start_node(given: Object<'_>, variables: Vec<String>) -> Result<Handle<Node>> {
    #[allow(unused_mut, reason = "only a debug build changes the settings")]
    let mut settings = options::read_with_variables(&given, &variables)?;
    // The tests imitate a Mac with this variable: see `tools/make/like-a-mac`.
    #[cfg(debug_assertions)]
    if std::env::var_os("IMITATE_MAC").is_some() {
        settings.set("shared_memory", false).map_err(js_error)?;
    }
    NodeBuilder::from(settings).start().map(Handle::new).map_err(js_error)
}

/// Like `create_gossiper_with_host`, for a UDP socket that is bound to `local`.
#[napi(catch_unwind)]
pub fn create_udp_gossiper(
    given: Object<'_>,
    variables: Vec<String>,
    local: String,
) -> Result<Handle<Freeable<Gossiper>>> {
    let settings = options::read_with_variables(&given, &variables)?;
    Ok(Handle::new(Freeable::new(settings.create_udp_gossiper(&local).map_err(js_error)?)))
}

#[napi(catch_unwind)]
pub fn node_host(node: Handle<Node>, is_text: bool) -> Handle<Host> {
    Handle::new(Host::new(node.host().clone(), is_text))
}

#[napi(catch_unwind)]
pub fn node_address(node: Handle<Node>) -> Option<String> {
    node.addresses().first().map(ToString::to_string)
}

/// A cluster member, as returned by [`node_members`].
#[napi(object, object_from_js = false)]
pub struct Member {
    pub id: Name,
    pub state: &'static str,
    pub address: Option<String>,
    pub machine: Option<String>,
    pub zone: Option<String>,
}

#[napi(catch_unwind)]
pub fn node_members(node: Handle<Node>, host: Handle<Host>) -> Result<Vec<Member>> {
    let member = |member: plasmid::Member| {
        let place = node.place(&member.id).map_err(js_error)?;
        Ok(Member {
            id: host.name(&member.id),
            state: member.state.name(),
            address: member.addresses.first().map(ToString::to_string),
            machine: place.machine(),
            zone: place.zone().map(Into::into),
        })
    };
    node.members().map_err(js_error)?.into_iter().map(member).collect()
}

#[napi(catch_unwind)]
pub fn node_join(node: Handle<Node>, addresses: Vec<String>) -> Result<()> {
    node.join(&addresses).map_err(js_error)
}

/// Returns whether the node has joined. If `is_last`, returns a timeout error instead of `false`.
#[napi(catch_unwind)]
pub fn node_has_joined(node: Handle<Node>, is_last: bool) -> Result<bool> {
    match node.wait_joined(Duration::ZERO) {
        Err(plasmid::Error::TimedOut(_)) if !is_last => Ok(false),
        result => result.map(|()| true).map_err(js_error),
    }
}

/// Returns the result of `wait_ready`, or `None` if it has none yet. If `is_last`, returns a
/// timeout error instead of `None`.
#[napi(catch_unwind)]
pub fn node_readiness(node: Handle<Node>, is_last: bool) -> Result<Option<bool>> {
    match node.wait_ready(Duration::ZERO) {
        Err(plasmid::Error::TimedOut(_)) if !is_last => Ok(None),
        result => result.map(Some).map_err(js_error),
    }
}

#[napi(catch_unwind)]
pub fn node_close(env: &Env, node: Handle<Node>, host: Handle<Host>) -> Result<Object<'_>> {
    spawn(env, move || {
        host.flush();
        node.close()
    })
}

/// Closes the node synchronously. Used if the JavaScript constructor fails, and at process exit,
/// when Node.js no longer waits for promises.
#[napi(catch_unwind)]
pub fn node_end(node: Handle<Node>, host: Handle<Host>) {
    host.flush();
    // The process is exiting or the constructor has already failed, so an error is of no use.
    let _ = node.close();
}

/// Returns the names and values of the node's numbers for monitoring.
#[napi(catch_unwind)]
pub fn node_counters(node: Handle<Node>) -> Vec<(&'static str, Count)> {
    node.counters().into_iter().map(|(name, value)| (name, Count(value))).collect()
}

#[napi(catch_unwind)]
pub fn node_metrics(node: Handle<Node>) -> String {
    node.metrics()
}

/// Returns the node's diagnostic report as JSON.
#[napi(catch_unwind)]
pub fn node_report(node: Handle<Node>) -> Result<String> {
    node.report().map_err(js_error)
}

/// A message for the operator: usually a problem, and how to solve it.
#[napi(object, object_from_js = false)]
pub struct Event {
    pub number: Count,
    pub text: String,
}

/// Returns the events whose sequence number is greater than `after`.
#[napi(catch_unwind)]
pub fn node_events(node: Handle<Node>, after: Number) -> Vec<Event> {
    let events = node.events(after.0, Duration::ZERO);
    let event = |event: plasmid::Event| Event { number: Count(event.number), text: event.text };
    events.into_iter().map(event).collect()
}

/// Runs `work` on a new thread and returns a promise for its result.
///
/// This is for work that waits for peers. The libuv pool has only four threads, and the rest of the
/// program needs them.
fn spawn(
    env: &Env,
    work: impl FnOnce() -> std::result::Result<(), plasmid::Error> + Send + 'static,
) -> Result<Object<'_>> {
    let (deferred, promise) = env.create_deferred()?;
    let run = move || match catch_panic(work) {
        Ok(()) => deferred.resolve(|_| Ok(())),
        Err(error) => deferred.reject(error),
    };
    plasmid::thread_builder().spawn(run).map_err(|_| js_error(plasmid::Error::Threads))?;
    Ok(promise)
}
