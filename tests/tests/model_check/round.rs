//! A complete round between two hosts, without message loss.

use crate::guards::Guard;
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

/// A round between the initiator `a` and the responder `b`.
#[derive(Clone, Copy)]
pub(crate) struct Round {
    pub(crate) a: u8,
    pub(crate) b: u8,
    pub(crate) width: Width,
}

impl Round {
    pub(crate) fn run(self, state: &mut State, opening: Opening) -> Result<(), String> {
        let Round { a, b, .. } = self;
        let reading = match opening {
            Opening::Digest => Reading::Exact,
            Opening::Sketch => Reading::Whole,
            Opening::Undecodable => {
                if state.rules.has(Guard::UnreadSketchIsAnswered) {
                    let described = state.describe(b, Form::Sketch);
                    self.end(state, Message::None, Message::Request(b, described))?;
                }
                return Ok(());
            }
        };
        let syn = state.describe(a, reading.form());
        let delta = self.answer(state, b, a, &syn, reading)?;
        let want = state.want(b, &syn, reading);
        self.end(state, delta, want)
    }

    /// Delivers the SynAck, which consists of `delta` and `request`, to `a`, and finishes the
    /// round.
    fn end(self, state: &mut State, delta: Message, request: Message) -> Result<(), String> {
        let Round { a, b, .. } = self;
        // The owner answers before it looks for conflicts. Other hosts apply the delta first.
        if a > 0 {
            state.arrive(&delta)?;
        }
        let (mut answered, mut want) = (Message::None, Message::None);
        if let Message::Request(_, request) = request {
            let is_sketch = request.form == Form::Sketch;
            let reading = if is_sketch { Reading::Whole } else { Reading::Exact };
            if request.form != Form::Want {
                want = state.want(a, &request, reading);
            }
            answered = self.answer(state, a, b, &request, reading)?;
        }
        if answered == Message::None {
            answered = self.correct(state, &delta);
        }
        if a == 0 {
            state.arrive(&delta)?;
        }
        state.arrive(&answered)?;
        if let Message::Request(_, want) = want {
            let last = self.answer(state, b, a, &want, Reading::Exact)?;
            state.arrive(&last)?;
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
        let delta = state.answer(from, to, request, reading, self.width);
        if from == 0 {
            state.learn(request, reading)?;
        }
        Ok(delta)
    }

    /// Returns a delta with the newer generation if `b` has sent `a` an outdated one.
    fn correct(self, state: &State, delta: &Message) -> Message {
        let copy = &state.copies[self.a as usize];
        let Message::Delta(_, delta) = delta else { return Message::None };
        if delta.generation >= copy.generation || state.rules.lacks(Guard::OlderIsCorrected) {
            return Message::None;
        }
        let reached = Some((delta.generation, delta.from));
        let theirs = PeerCopy { reached, catch_up: None, fragment: 0, is_owner: self.b == 0 };
        let newer = answer(copy, &theirs, self.width, state.rules);
        newer.map_or(Message::None, |newer| Message::Delta(self.b, newer))
    }
}
