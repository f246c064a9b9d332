//! Counts the messages that a host refuses, and warns of those that it ignores without an error.

use alloc::format;
use alloc::string::String;
use core::time::Duration;

use crate::error::Error;
use crate::shared::losses::Occurrences;
use crate::state::view::View;

/// Why a host has ignored a message.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Reason {
    /// The sender's generation is too far ahead of this host's clock.
    Clock,
    /// A request lacked padding, so any answer would have exceeded the limit on amplification.
    Unpadded,
    /// A gossiper has dropped a datagram.
    Invalid(Error),
}

#[derive(Debug, Default)]
pub(crate) struct Ignored {
    occurrences: Occurrences,
    last: Option<Reason>,
}

impl Ignored {
    pub(crate) const fn add(&mut self, reason: Reason) {
        self.occurrences.count += 1;
        self.last = Some(reason);
    }

    /// Returns a warning about the last message, at most once a minute.
    pub(crate) fn take_warning(&mut self, view: &View) -> Option<String> {
        self.occurrences.take(view.env.elapsed_ms)?;
        let wall = Duration::from_millis(view.env.clock.map_or(0, |clock| clock.wall_ms));
        Some(match self.last? {
            Reason::Clock if view.is_too_early(wall) => {
                "this host learns nothing from its peers, because its clock is far behind: `tick` \
                 needs the time since 1970, and a number must be in milliseconds"
                    .into()
            }
            Reason::Clock => format!(
                "this host learns nothing from a peer that has started far ahead of this host's \
                 clock, which shows the year {}. Correct the clock that is wrong",
                1970 + wall.as_secs() / 31_556_952
            ),
            Reason::Invalid(error) => format!("the gossiper has dropped a datagram: {error}"),
            Reason::Unpadded => {
                "this host does not answer a peer whose requests are not padded: give all hosts \
                 the same `pad_datagrams`"
                    .into()
            }
        })
    }
}

/// The number of messages that a host has refused, by reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RefusedMessages {
    /// Damaged or forged messages: [`Error::Malformed`].
    pub malformed: u64,
    /// Messages of another cluster: [`Error::Foreign`].
    pub foreign: u64,
    /// Messages that were too large: [`Error::Limit`].
    pub too_large: u64,
    /// Messages that were not sealed, at a host with secrets: [`Error::Unsealed`].
    pub unsealed: u64,
    /// Messages that were sealed with a secret that is not in the keyring:
    /// [`Error::UnknownSecret`].
    pub unknown_secret: u64,
}
