//! The gossiper, which `../lib/gossiper.js` wraps, and the states of members.

use napi::Result;
use napi::bindgen_prelude::{BufferSlice, Object};
use napi_derive::napi;
use plasmid::{Gossiper, GossiperConfig, MemberState};

use crate::error::js_error;
use crate::freeable::Freeable;
use crate::handle::Handle;
use crate::host::Host;
use crate::options::{self, position};
use crate::value::{Bytes, Count, Name, Number, Raw};
use crate::write::millis;

#[napi(catch_unwind)]
#[allow(clippy::too_many_arguments, reason = "the JavaScript code has unpacked the options")]
pub fn create_gossiper(
    host: Handle<Host>,
    address: Bytes,
    seeds: Vec<Bytes>,
    budget: Option<Number>,
    interval: Option<Number>,
    bytes_per_second: Option<Number>,
    failure_timeout: Option<Number>,
    evict_after: Option<Number>,
) -> Result<Handle<Freeable<Gossiper>>> {
    let mut config = GossiperConfig::new(&*address);
    config.seeds = seeds.iter().map(|seed| seed.to_vec()).collect();
    config.budget = budget.map_or(config.budget, |budget| budget.size());
    config.interval = interval.map_or(config.interval, millis);
    config.bytes_per_second = bytes_per_second.map_or(0, |rate| rate.0);
    config.failure_timeout = failure_timeout.map(millis);
    config.evict_after = evict_after.map(millis);
    Ok(Handle::new(Freeable::new(Gossiper::new(host.flush(), config).map_err(js_error)?)))
}

/// Creates a gossiper and its host. The environment `variables` override the options in `given`.
#[napi(catch_unwind)]
pub fn create_gossiper_with_host(
    given: Object<'_>,
    variables: Vec<String>,
) -> Result<Handle<Freeable<Gossiper>>> {
    let settings = options::read_with_variables(&given, &variables)?;
    Ok(Handle::new(Freeable::new(settings.create_gossiper().map_err(js_error)?)))
}

#[napi(catch_unwind)]
pub fn gossiper_host(gossiper: Handle<Freeable<Gossiper>>, is_text: bool) -> Result<Handle<Host>> {
    gossiper.with(|gossiper| Ok(Handle::new(Host::new(gossiper.host().clone(), is_text))))
}

#[napi(catch_unwind)]
pub fn gossiper_add_seed(gossiper: Handle<Freeable<Gossiper>>, address: Bytes) -> Result<()> {
    gossiper.with(|gossiper| gossiper.add_seed(&*address))
}

#[napi(catch_unwind)]
pub fn gossiper_remove_seed(gossiper: Handle<Freeable<Gossiper>>, address: Bytes) -> Result<()> {
    gossiper.with(|gossiper| {
        gossiper.remove_seed(&*address);
        Ok(())
    })
}

#[napi(catch_unwind)]
pub fn gossiper_receive(
    gossiper: Handle<Freeable<Gossiper>>,
    datagram: BufferSlice<'_>,
    sender: Bytes,
    now: Option<Number>,
) -> Result<()> {
    gossiper.with(|gossiper| match now {
        Some(now) => gossiper.receive_at(&datagram, &*sender, millis(now)),
        None => gossiper.receive(&datagram, &*sender),
    })
}

/// A datagram, and the address to send it to.
#[napi(object, object_from_js = false)]
pub struct Datagram {
    pub address: Name,
    pub bytes: Raw,
}

#[napi(catch_unwind)]
pub fn gossiper_transmit(
    gossiper: Handle<Freeable<Gossiper>>,
    host: Handle<Host>,
    now: Option<Number>,
) -> Result<Vec<Datagram>> {
    let datagrams = gossiper.with(|gossiper| match now {
        Some(now) => gossiper.transmit_at(millis(now)),
        None => gossiper.transmit(),
    })?;
    let datagrams = datagrams.into_iter();
    Ok(datagrams.map(|(to, it)| Datagram { address: host.name(&to), bytes: Raw(it) }).collect())
}

#[napi(catch_unwind)]
pub fn gossiper_timeout(gossiper: Handle<Freeable<Gossiper>>) -> Result<Count> {
    gossiper.with(|gossiper| Ok(Count(gossiper.timeout().as_millis() as u64)))
}

#[napi(catch_unwind)]
pub fn gossiper_is_ready(gossiper: Handle<Freeable<Gossiper>>) -> Result<bool> {
    gossiper.with(|gossiper| Ok(gossiper.is_ready()))
}

/// A cluster member, as returned by [`gossiper_members`].
#[napi(object, object_from_js = false)]
pub struct GossiperMember {
    pub id: Name,
    pub state: &'static str,
    pub address: Option<Name>,
}

#[napi(catch_unwind)]
pub fn gossiper_members(
    gossiper: Handle<Freeable<Gossiper>>,
    host: Handle<Host>,
) -> Result<Vec<GossiperMember>> {
    let member = |member: plasmid::GossiperMember| GossiperMember {
        id: host.name(&member.id),
        state: member.state.name(),
        address: member.address.map(|address| host.name(&address)),
    };
    Ok(gossiper.with(|gossiper| gossiper.members())?.into_iter().map(member).collect())
}

#[napi(catch_unwind)]
pub fn gossiper_counters(
    gossiper: Handle<Freeable<Gossiper>>,
) -> Result<Vec<(&'static str, Count)>> {
    let counters = gossiper.with(|gossiper| gossiper.counters())?;
    Ok(counters.into_iter().map(|(name, value)| (name, Count(value))).collect())
}

#[napi(catch_unwind)]
pub fn gossiper_metrics(gossiper: Handle<Freeable<Gossiper>>) -> Result<String> {
    gossiper.with(|gossiper| gossiper.metrics())
}

#[napi(catch_unwind)]
pub fn gossiper_problems(gossiper: Handle<Freeable<Gossiper>>) -> Result<Vec<String>> {
    gossiper.with(|gossiper| gossiper.problems())
}

#[napi(catch_unwind)]
pub fn gossiper_report(gossiper: Handle<Freeable<Gossiper>>) -> Result<String> {
    gossiper.with(|gossiper| gossiper.report())
}

#[napi(catch_unwind)]
pub fn gossiper_on_send_error(
    gossiper: Handle<Freeable<Gossiper>>,
    address: Bytes,
    reason: String,
) -> Result<()> {
    gossiper.with(|gossiper| gossiper.on_send_error(&*address, &reason))
}

#[napi(catch_unwind)]
pub fn gossiper_poll_close(
    gossiper: Handle<Freeable<Gossiper>>,
    host: Handle<Host>,
) -> Result<bool> {
    host.flush();
    gossiper.with(Gossiper::poll_close)
}

#[napi(catch_unwind)]
pub fn gossiper_has_left(gossiper: Handle<Freeable<Gossiper>>) -> Result<bool> {
    gossiper.with(|gossiper| gossiper.has_left())
}

#[napi(catch_unwind)]
pub fn member_state(host: Handle<Host>, member: Bytes) -> Result<Option<&'static str>> {
    Ok(host.host.member_state(&*member).map_err(js_error)?.map(MemberState::name))
}

#[napi(catch_unwind)]
pub fn mark(host: Handle<Host>, member: Bytes, state: String) -> Result<()> {
    let all = [MemberState::Alive, MemberState::Suspect, MemberState::Failed, MemberState::Stopped];
    let state = all[position("state", &all.map(MemberState::name), &state)?];
    host.host.mark(&*member, state).map_err(js_error)
}
