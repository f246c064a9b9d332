//! What this node's card says about the members that are in doubt or have failed.

use crate::node::card::{Lines, LostMember};
use crate::node::engine::liveness::doubts::Doubts;
use crate::node::engine::liveness::verdicts::Verdicts;
use crate::node::engine::roster::Roster;

/// Adds the vouches and the reports. The newest reports come first, because not all may fit.
pub(super) fn add(lines: &mut Lines, doubts: &Doubts, verdicts: &Verdicts, roster: &Roster) {
    let heard = lines.hears.iter().filter_map(|tag| doubts.get(*tag));
    lines.vouches = heard.filter(|doubt| doubt.can_vouch()).map(|doubt| doubt.life).collect();
    let doubts = doubts.iter().map(|(tag, doubt)| (*tag, doubt.report, false));
    let verdicts = verdicts.with_lines().map(|(tag, it)| (*tag, it.report, it.is_listed));
    for (tag, report, is_listed) in doubts.chain(verdicts) {
        let Some(member) = roster.get(tag) else { continue };
        let line =
            || LostMember { id: member.id.clone(), last: (member.generation, member.version) };
        lines.reports.extend(report.map(|cause| (cause, member.life)));
        lines.lost.extend(is_listed.then(line));
        lines.asked.extend((report.is_some() && member.is_earlier_node() && !is_listed).then(line));
    }
}
