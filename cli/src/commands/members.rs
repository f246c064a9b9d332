//! `plasmid members` and `plasmid evict`.

use plasmid::{Member, MemberState};

use crate::args::Quorum;
use crate::confirm::{Writes, confirm};
use crate::entries;
use crate::failure::{Failure, Result};
use crate::output::Output;
use crate::text::{self, quoted};
use crate::visit::Visit;

pub(crate) fn list(out: &mut Output, visit: &Visit, state: Option<&str>) -> Result {
    let mut members = visit.members()?;
    members.retain(|member| state.is_none_or(|state| member.state.name() == state));
    let addresses =
        |member: &Member| member.addresses.iter().map(ToString::to_string).collect::<Vec<_>>();
    let place = |member: &Member| visit.node.place(&member.id).unwrap_or_default();
    if out.is_json {
        let objects = members.iter().map(|member| {
            let state = member.state.name().as_bytes();
            let mut object = text::object([("id", &*member.id), ("state", state)]);
            object["addresses"] = addresses(member).into();
            object["machine"] = place(member).machine().into();
            object["zone"] = place(member).zone().into();
            object["version"] = member.version.as_deref().into();
            object
        });
        return out.json(&objects.collect());
    }
    let rows = members.iter().map(|member| {
        [member.id.clone(), member.state.name().into(), addresses(member).join(",").into()]
    });
    if !out.is_terminal {
        // In a script, `read id state addresses` would append further fields to the addresses.
        return out.table(["ID", "STATE", "ADDRESSES"], rows);
    }
    let rows = rows.zip(&members).map(|([id, state, addresses], member)| {
        let place = place(member);
        let machine = place.machine().unwrap_or_default();
        let zone = place.zone().unwrap_or_default();
        let version = member.version.as_deref().unwrap_or("unknown");
        [id, state, addresses, machine.into(), zone.into(), version.into()]
    });
    out.table(["ID", "STATE", "ADDRESSES", "MACHINE", "ZONE", "VERSION"], rows)
}

/// Evicts a member. Returns the number of members that have confirmed it.
pub(crate) fn evict(visit: &Visit, id: &[u8], quorum: Quorum) -> Result<usize> {
    if entries::member(&visit.host().view()?, id)?.member_state() == MemberState::Alive {
        let id = quoted(id);
        return Err(Failure::usage(format!("{id} is alive, and would come back: stop it first")));
    }
    visit.host().change(|host| host.evict_as_visitor(id))?.map_err(Failure::usage)?;
    confirm(visit, &Writes::new(), quorum)
}
