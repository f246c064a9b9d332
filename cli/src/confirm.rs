//! Waits until members hold the visitor's writes. One with a file or a data directory confirms only
//! what it has stored.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid::{Answers, Error, Host};

use crate::args::Quorum;
use crate::failure::{Code, Failure, Result};
use crate::progress::Progress;
use crate::text::{count, now_ms, period, quoted};
use crate::visit::Visit;

/// Without `--all`, the time that the other members get after the first answer.
const GRACE: Duration = Duration::from_millis(500);

/// Fewer bytes than this can be idle gossip.
const MESSAGE_BYTES: u64 = 128 << 10;

/// A newer write that is this far in the future has won because of a wrong clock.
const MIN_AHEAD_MS: u64 = 1000;

/// The shared keys that the visitor has written, with their versions.
pub(crate) type Writes = BTreeMap<Vec<u8>, u64>;

/// Waits for the confirmations that `quorum` demands. Returns the number of members that gave one.
pub(crate) fn confirm(visit: &Visit, writes: &Writes, quorum: Quorum) -> Result<usize> {
    let needed = plasmid::Quorum::default().machines(quorum.machines);
    let needed = if quorum.all { needed.all_peers() } else { needed.with_second_machine() };
    wait(visit, writes, quorum, needed)
}

/// Like [`confirm`], for writes that others follow. Any members can confirm these, so that a silent
/// member or machine does not keep the later writes from the rest.
pub(crate) fn confirm_step(visit: &Visit, writes: &Writes) -> Result<usize> {
    wait(visit, writes, Quorum { all: false, machines: 0 }, plasmid::Quorum::default())
}

fn wait(visit: &Visit, writes: &Writes, quorum: Quorum, needed: plasmid::Quorum) -> Result<usize> {
    let mut progress = Progress::start(visit.timeout);
    let waiting = visit.host().begin_wait_stored_by(needed)?;
    let needed_machines = waiting.answers().map(|it| it.machines + it.missing_machines)?;
    let mut first_at = None;
    let mut sent = visit.node.stats().bytes_out;
    let mut answers = loop {
        let is_over = match waiting.wait_or_signal(Some(progress.step())) {
            Err(Error::Refused { .. }) => true,
            result => result?,
        };
        let answers = waiting.answers()?;
        if answers.confirmed > 0 || answers.is_refused {
            first_at.get_or_insert(progress.elapsed());
        }
        // A large value travels in several messages, and each waits for an answer to the last.
        if first_at.is_none() && visit.node.stats().bytes_out >= sent + MESSAGE_BYTES {
            sent = visit.node.stats().bytes_out;
            progress.renew();
        }
        // A large write that took long for one member takes as long for the others.
        let is_late = first_at.is_some_and(|at| progress.elapsed() > at + GRACE.max(at));
        let is_enough = !quorum.all && answers.missing_machines == 0;
        if is_over || is_late && is_enough || progress.left().is_zero() {
            break answers;
        }
        progress.show(&format!("Waiting for {}", count(answers.unanswered.len(), "member")));
    };
    // If the other machines have come to count as failed meanwhile, this one may be cut off.
    answers.missing_machines = needed_machines.saturating_sub(answers.machines);
    check_not_overruled(visit.host(), writes)?;
    conclude(answers, quorum)
}

fn conclude(answers: Answers, quorum: Quorum) -> Result<usize> {
    let Answers { confirmed, missing_machines, objections, is_refused, unanswered, .. } = answers;
    let has_all = objections.is_empty() && unanswered.is_empty();
    if confirmed > 0 && missing_machines == 0 && !is_refused && (has_all || !quorum.all) {
        return Ok(confirmed);
    }
    let mut details = objections;
    // A wait that only lacks other machines has not asked every member, so silence is no fault.
    if confirmed == 0 || quorum.all || missing_machines == 0 {
        for id in &unanswered {
            let id = quoted(id);
            details.push(format!("{id} has not confirmed: check it with `plasmid doctor`"));
        }
    }
    let machines = (quorum.machines as usize).max(1);
    let message = match confirmed {
        0 => "no member has confirmed the change, so it may be lost".to_owned(),
        _ if missing_machines > 0 => format!(
            "the change has reached {} of {}, so it may end with this one: run `plasmid doctor`",
            machines - missing_machines,
            count(machines, "other machine")
        ),
        some => format!("only {} confirmed the change", count(some, "member")),
    };
    Err(Failure::new(Code::NotConfirmed, message).with_details(details))
}

/// Fails if a write has lost to one from a clock that is ahead. Losing to a write of the same
/// moment is no failure: that write has simply come later.
fn check_not_overruled(host: &Host, writes: &Writes) -> Result {
    let view = host.view()?;
    for (key, version) in writes {
        let Some(winner) = view.shared_write(key).filter(|it| it.version != *version) else {
            continue;
        };
        let ahead_ms = winner.time_ms.saturating_sub(now_ms());
        if ahead_ms >= MIN_AHEAD_MS {
            let key = quoted(key);
            let writer = quoted(winner.writer);
            let ahead = period(ahead_ms);
            let message = format!(
                "the write of {key} has lost to one of {writer}, whose clock is {ahead} ahead: \
                 correct the clock, and write again"
            );
            return Err(Failure::new(Code::NotConfirmed, message));
        }
    }
    Ok(())
}
