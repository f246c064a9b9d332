//! Reading and setting the state of one member.

use std::ffi::c_void;

use plasmid::MemberState::{Alive, Failed, Stopped, Suspect};

use crate::boundary::{Input, Out, from_c};
use crate::handle::Ref;
use crate::host::plasmid_host;
use crate::monitor::state_of;
use crate::read::or_not_found;
use crate::status::{Failure, plasmid_status};

/// Get the state of a member, as a `PLASMID_MEMBER_*` constant. It comes from the host's node or
/// gossiper, or from `plasmid_host_mark`.
///
/// Returns `PLASMID_NOT_FOUND` if the participant is unknown, has left or was evicted.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_member_state(
    host: *const plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    state: *mut u32,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len), Out(state));
    host.call(|host| {
        let state = state.required()?;
        let found = host.member_state(participant.bytes()?)?;
        state.put(state_of(or_not_found(found, "this participant is not present")?));
        Ok(())
    })
}

/// Set the state of another member to a `PLASMID_MEMBER_*` constant. This is for programs with a
/// failure detector of their own. `plasmid_host_get_from_alive`, live views and the change feed
/// follow the state. It is neither gossiped nor stored.
///
/// A member that starts a new generation is alive again. For the host itself, and for a participant
/// that is not present, this does nothing.
///
/// Errors:
/// - `PLASMID_INVALID_ARGUMENT`: the state is unknown, or the host belongs to a node.
/// - `PLASMID_CLOSED`: the host is closed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_host_mark(
    host: *mut plasmid_host,
    participant: *const c_void,
    participant_len: usize,
    state: u32,
) -> plasmid_status {
    from_c!(Ref(host), Input(participant, participant_len));
    host.call(|host| {
        let known = [Alive, Suspect, Failed, Stopped].into_iter().find(|it| state_of(*it) == state);
        let state = known.ok_or_else(|| {
            Failure::invalid(format!("state is {state}, but must be a PLASMID_MEMBER_* constant"))
        })?;
        Ok(host.mark(participant.bytes()?, state)?)
    })
}
