//! Chooses when to kill a process.

use std::time::Duration;

use fastrand::Rng;

/// The moment at which a process is killed.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Moment {
    /// This long after the process starts.
    Opening(Duration),
    /// As soon as the file is open.
    Open,
    /// After this many acknowledged changes.
    Acknowledged(usize),
    /// This long after the process starts writing.
    Writing(Duration),
    /// This long after a message is sent to the process.
    Receiving(Duration),
    /// This long after the process creates a replacement for its file.
    Replacing(Duration),
    /// This long after the command `close`.
    Closing(Duration),
    /// The process is not killed, and shuts down cleanly.
    Never,
}

impl Moment {
    /// Picks a random moment. `opening` is the expected time to open the file.
    pub(crate) fn random(rng: &mut Rng, opening: Duration) -> Moment {
        let mut up_to = |max: Duration| Duration::from_micros(rng.u64(..=max.as_micros() as u64));
        let ms = Duration::from_millis;
        let (soon, later) = (up_to(ms(1)), up_to(ms(40)));
        let opening = up_to(opening + opening / 4);
        match rng.u8(..20) {
            0..4 => Moment::Opening(opening),
            4 => Moment::Open,
            5..9 => Moment::Acknowledged(rng.usize(1..200)),
            9..13 => Moment::Writing(later),
            13..15 => Moment::Receiving(soon),
            15..17 => Moment::Replacing(soon / 4),
            17..19 => Moment::Closing(soon * 2),
            _ => Moment::Never,
        }
    }
}
