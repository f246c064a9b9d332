//! A complete round between two hosts, without message loss.

use crate::guards::Guard;
use crate::requests::{Form, PeerCopy, Reading, Request};
use crate::rules::{Width, answer};
use crate::state::{Message, State};

/// A round between the initiator `a` and the responder `b`.
#[derive(Clone, Copy)]
pub(crate) struct Round {
    pub(crate) a: u8,
    pub(crate) b: u8,
    pub(crate) width: Width,
}

impl Round {
    /// Runs a round in which the responder decodes the whole digest or sketch.
    pub(crate) fn run(self, state: &mut State) -> Result<(), String> {
        let syn = state.describe(self.a);
        let delta = self.answer(state, self.b, self.a, &syn)?;
        let want = state.want(self.b, &syn, whole(&syn));
        self.end(state, delta, want)
    }

    /// Runs a round in which the responder cannot decode the sketch. The responder then sends its
    /// own sketch, and the round has four messages.
    pub(crate) fn run_undecodable(self, state: &mut State) -> Result<(), String> {
        if state.rules.lacks(Guard::UnreadSketchIsAnswered) {
            return Ok(());
        }
        self.end(state, Message::None, Message::Request(self.b, state.describe(self.b)))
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
            if request.form != Form::Want {
                want = state.want(a, &request, whole(&request));
            }
            answered = self.answer(state, a, b, &request)?;
        }
        if answered == Message::None {
            answered = self.correct(state, &delta);
        }
        if a == 0 {
            state.arrive(&delta)?;
        }
        state.arrive(&answered)?;
        if let Message::Request(_, want) = want {
            let last = self.answer(state, b, a, &want)?;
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
    ) -> Result<Message, String> {
        let delta = state.answer(from, to, request, whole(request), self.width);
        if from == 0 {
            state.learn(request, whole(request))?;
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

/// Returns the outcome of decoding a request completely.
fn whole(request: &Request) -> Reading {
    if request.form == Form::Sketch { Reading::Whole } else { Reading::Exact }
}
