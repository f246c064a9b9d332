//! Where a host continues on a stream after a message that could not hold everything.
//!
//! A message on a stream contains the updates of the first participants, sorted by short id, and
//! names the short id where it was cut. The receiver asks for the rest from there on. So it goes
//! around the circle of short ids once, and stores nothing but its position.

use crate::replica::copy::Replica;
use crate::replica::view::View;
use crate::wire::delta::ParticipantDelta;
use crate::wire::message::{Kind, Message};
use crate::wire::short::{STEP, ShortId};

/// A place on the circle of short ids. A host that receives updates on a stream has asked for
/// everything from there on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) short: ShortId,
    /// The newest version of the participant at this place when its first updates arrived. 0: none
    /// have arrived. Later changes of the participant belong to the next round. Otherwise a round
    /// would not end while some participant writes faster than the stream transmits.
    until: u64,
}

/// Where a delta was cut.
#[derive(Clone, Copy, Debug)]
struct Truncation {
    short: ShortId,
    generation: u64,
    /// The delta contains the updates of this participant up to this version. 0: it contains none.
    to: u64,
    /// The newest version that the sender knows of.
    horizon: u64,
}

impl Truncation {
    /// `None`: the delta was complete.
    fn of(message: &Message<'_>) -> Option<Self> {
        let short = message.more?.from?;
        let last = message.delta.and_then(|delta| delta.participants().last());
        let last = last.filter(|last| last.short(message.cluster) == short);
        Some(match last {
            Some(ParticipantDelta { generation, to, horizon, .. }) => {
                Truncation { short, generation, to, horizon }
            }
            None => Truncation { short, generation: 0, to: 0, horizon: 0 },
        })
    }

    /// Whether a copy holds the last updates of the delta. They can have come from another peer.
    fn is_held_by(&self, copy: Option<&Replica>) -> bool {
        self.to > 0 && copy.is_some_and(|copy| copy.reached() >= (self.generation, self.to))
    }
}

impl Position {
    pub(crate) const fn start(short: ShortId) -> Self {
        Position { short, until: 0 }
    }

    /// The position from which a host must ask for more, after it has applied a message to the
    /// copies of `view`. `None`: it has received everything.
    ///
    /// `asked` is the last position from which it has asked. `until` is where its comparison with
    /// the peer's description ends. `is_news`: the message contained something new.
    pub(crate) fn after(
        asked: Option<Self>,
        view: &View,
        message: &Message<'_>,
        until: Option<ShortId>,
        is_news: bool,
    ) -> Option<Self> {
        match message.kind {
            Kind::Syn if message.pull => None,
            Kind::Syn | Kind::SynAck if message.has_digest_or_sketch() => {
                until.map(Position::start)
            }
            _ => {
                let truncation = Truncation::of(message)?;
                let is_held = truncation.is_held_by(view.at(truncation.short));
                Position::after_truncation(asked, truncation, is_news || is_held)
            }
        }
    }

    /// The position after a delta that was cut. `is_accepted`: the host did not refuse its updates.
    fn after_truncation(
        asked: Option<Self>,
        truncation: Truncation,
        is_accepted: bool,
    ) -> Option<Self> {
        let Truncation { short, to, horizon, .. } = truncation;
        let Some(asked) = asked.filter(|asked| short <= asked.short) else {
            return Some(Position { short, until: horizon });
        };
        let is_complete = asked.until > 0 && to >= asked.until;
        if is_accepted && !is_complete {
            let until = if asked.until > 0 { asked.until } else { horizon };
            return Some(Position { until, ..asked });
        }
        // Either this participant is complete, or a limit refused its updates and would refuse them
        // again. In both cases, continue with the next participant.
        (asked.short | (STEP - 1)).checked_add(1).map(Position::start)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn at(short: ShortId) -> Position {
        Position::start(short)
    }

    #[test]
    fn the_position_goes_around_the_circle_once() {
        let last = !(STEP - 1);
        for (asked, from, is_news, after) in [
            (None, 0, false, Some(at(0))),
            (None, 320, true, Some(at(320))),
            (Some(at(320)), 480, false, Some(at(480))),
            // A large participant takes several messages.
            (Some(at(320)), 320, true, Some(at(320))),
            // This one is refused, so it is skipped.
            (Some(at(320)), 320, false, Some(at(336))),
            (Some(at(last)), last, false, None),
            // A peer cannot send the host back.
            (Some(at(320)), 0, true, Some(at(320))),
            (Some(at(320)), 0, false, Some(at(336))),
        ] {
            let truncation = Truncation { short: from, generation: 1, to: 0, horizon: 0 };
            assert_eq!(
                Position::after_truncation(asked, truncation, is_news),
                after,
                "{asked:?} {from:?}"
            );
        }
    }

    #[test]
    fn a_participant_that_keeps_writing_does_not_hold_up_the_others() {
        let truncation = |to, horizon| Truncation { short: 320, generation: 1, to, horizon };
        let (first, next) = (Position { short: 320, until: 90 }, Some(at(336)));
        assert_eq!(Position::after_truncation(None, truncation(50, 90), true), Some(first));
        assert_eq!(
            Position::after_truncation(Some(at(320)), truncation(50, 90), true),
            Some(first)
        );
        assert_eq!(Position::after_truncation(Some(first), truncation(89, 150), true), Some(first));
        assert_eq!(Position::after_truncation(Some(first), truncation(90, 150), true), next);
    }
}
