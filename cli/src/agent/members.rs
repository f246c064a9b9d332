//! Finds the changes of members for the agent's log.

use std::collections::BTreeMap;

use plasmid::core::{Host, MemberState, Status};

use crate::text::quoted;

/// The generation and the state of each other member, as of the last look.
#[derive(Default)]
pub(super) struct Members(BTreeMap<Vec<u8>, (u64, MemberState)>);

impl Members {
    /// Returns a line for each change since the last call.
    pub(super) fn changes(&mut self, host: &Host) -> Vec<String> {
        let mut lines = Vec::new();
        let mut tell = |id: &[u8], what: &str| lines.push(format!("member {} {what}", quoted(id)));
        self.0.retain(|id, _| {
            let status = host.participant(id).map(|member| member.status());
            match status {
                Some(Status::Present) => {}
                Some(Status::Evicted) => tell(id, "was evicted"),
                _ => tell(id, "has left"),
            }
            status == Some(Status::Present)
        });
        let all = host.view().participants().into_iter();
        for member in all.filter(|one| one.status() == Status::Present && one.id() != host.id()) {
            let id = member.id();
            let now = (member.generation(), member.member_state());
            if self.0.get(id) != Some(&now) {
                tell(id, describe(self.0.insert(id.to_vec(), now), now));
            }
        }
        lines
    }
}

const fn describe(before: Option<(u64, MemberState)>, now: (u64, MemberState)) -> &'static str {
    match (before, now) {
        (_, (_, MemberState::Failed)) => "has failed",
        (_, (_, MemberState::Stopped)) => "has stopped",
        (_, (_, MemberState::Suspect)) => "is suspect",
        (None, _) => "has joined",
        (Some(before), _) if before.0 == now.0 => "is alive again",
        _ => "has restarted",
    }
}
