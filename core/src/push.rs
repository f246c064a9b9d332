//! Pushes: messages on a stream that deliver changes at once, outside of any round.
//!
//! A push is only a shortcut. If one is lost or cannot be applied, a round delivers its updates.
//!
//! 1. [`outbox`] records which shared keys and copies have changed.
//! 2. [`pusher`] tracks how far one stream has got, and builds its next push.
//! 3. [`section`] encodes the sections that announce the feature and mark a push.
//! 4. [`control`] lists what else nodes tell each other in a push. [`receipt`], [`doubts`] and
//!    [`notice`] encode those sections.
//! 5. [`broadcast`] builds and applies the pushes that many hosts read.

pub(crate) mod broadcast;
pub(crate) mod control;
pub(crate) mod doubts;
pub(crate) mod notice;
pub(crate) mod outbox;
pub(crate) mod pusher;
pub(crate) mod receipt;
pub(crate) mod section;
