//! A complete round between two hosts, without message loss.

use crate::guards::{Guard, Rules};
use crate::requests::{Form, PeerCopy, Reading, Request};
use crate::rules::{Width, answer};
use crate::state::{Message, State};

/// The content of the Syn.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Opening {
    Digest,
    /// A sketch that the responder can decode.
    Sketch,
    /// A sketch that the responder cannot decode. The responder then sends its own sketch, and the
    /// round has four messages.
    Undecodable,
}

impl Opening {
    /// Returns the opening to use after a round without progress. An undecodable sketch is followed
    /// by a larger, decodable one.
    pub(crate) fn later(self) -> Opening {
        if self == Opening::Undecodable { Opening::Sketch } else { self }
    }

    /// Returns the openings that a configuration with these readings allows.
    pub(crate) fn all(readings: &[Reading]) -> &'static [Opening] {
        let has = |form: Form| readings.iter().any(|reading| reading.form() == form);
        match (has(Form::Digest), has(Form::Sketch)) {
            (_, false) => &[Opening::Digest],
            (false, true) => &[Opening::Sketch, Opening::Undecodable],
            (true, true) => &[Opening::Digest, Opening::Sketch, Opening::Undecodable],
        }
    }
}

/// The parameters of a round.
#[derive(Clone, Copy)]
pub(crate) struct Round {
    pub(crate) rules: Rules,
    pub(crate) opening: Opening,
    pub(crate) width: Width,
}

impl Round {
    /// Runs a round with the initiator `a` and the responder `b`.
    pub(crate) fn run(self, state: &mut State, a: u8, b: u8) -> Result<(), String> {
        let rules = self.rules;
        let reading = match self.opening {
            Opening::Digest => Reading::Exact,
            Opening::Sketch => Reading::Whole,
            Opening::Undecodable => {
                if rules.has(Guard::UnreadSketchIsAnswered) {
                    let described = state.describe(b, Form::Sketch, rules);
                    self.end(state, a, b, Message::None, Some(described))?;
                }
                return Ok(());
            }
        };
        let syn = state.describe(a, reading.form(), rules);
        let delta = self.answer(state, b, a, &syn, reading)?;
        let want = match state.want(b, &syn, reading, rules) {
            Message::Request(_, want) => Some(want),
            _ => None,
        };
        self.end(state, a, b, delta, want)
    }

    /// Delivers the SynAck, which consists of `delta` and `request`, to `a`, and finishes the
    /// round.
    fn end(
        self,
        state: &mut State,
        a: u8,
        b: u8,
        delta: Message,
        request: Option<Request>,
    ) -> Result<(), String> {
        let rules = self.rules;
        // The owner answers before it looks for conflicts. Other hosts apply the delta first.
        if a > 0 {
            state.arrive(&delta, rules)?;
        }
        let (mut answered, mut want) = (Message::None, Message::None);
        if let Some(request) = request {
            let is_sketch = request.form == Form::Sketch;
            let reading = if is_sketch { Reading::Whole } else { Reading::Exact };
            if request.form != Form::Want {
                want = state.want(a, &request, reading, rules);
            }
            answered = self.answer(state, a, b, &request, reading)?;
        }
        if answered == Message::None {
            answered = self.correct(state, a, b, &delta);
        }
        if a == 0 {
            state.arrive(&delta, rules)?;
        }
        state.arrive(&answered, rules)?;
        if let Message::Request(_, want) = want {
            let last = self.answer(state, b, a, &want, Reading::Exact)?;
            state.arrive(&last, rules)?;
        }
        Ok(())
    }

    /// Returns the answer of `from` to a request of `to`. The owner then checks for a conflict.
    fn answer(
        self,
        state: &mut State,
        from: u8,
        to: u8,
        request: &Request,
        reading: Reading,
    ) -> Result<Message, String> {
        let delta = state.answer(from, to, request, reading, self.width, self.rules);
        if from == 0 {
            state.learn(request, reading, self.rules)?;
        }
        Ok(delta)
    }

    /// Returns a delta with the newer generation if `b` has sent `a` an outdated one.
    fn correct(self, state: &State, a: u8, b: u8, delta: &Message) -> Message {
        let copy = &state.copies[a as usize];
        match delta {
            Message::Delta(_, delta)
                if delta.generation < copy.generation
                    && self.rules.has(Guard::OlderIsCorrected) =>
            {
                let reached = Some((delta.generation, delta.from));
                let theirs = PeerCopy { reached, is_owner: b == 0, ..PeerCopy::UNKNOWN };
                let next_delta = answer(copy, &theirs, self.width, self.rules);
                next_delta.map_or(Message::None, |next_delta| Message::Delta(b, next_delta))
            }
            _ => Message::None,
        }
    }
}
