//! The moment at which a process is killed.

use std::time::Duration;

use fastrand::Rng;

/// The moment at which a process is killed.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Moment {
    /// So long after its start.
    Opening(Duration),
    /// As soon as the file is open.
    Open,
    /// After so many acknowledged changes.
    Acknowledged(usize),
    /// After it has written for so long.
    Writing(Duration),
    /// So long after a message was sent to it.
    Hearing(Duration),
    /// So long after it began to write the next file.
    Replacing(Duration),
    /// So long after it was told to close the host.
    Closing(Duration),
    /// Never: it closes the host.
    Never,
}

impl Moment {
    /// Any of them. `opening` is the time that it takes to open the file.
    pub(crate) fn any(rng: &mut Rng, opening: Duration) -> Moment {
        let mut up_to = |most: Duration| Duration::from_micros(rng.u64(..=most.as_micros() as u64));
        let ms = Duration::from_millis;
        let (soon, later) = (up_to(ms(1)), up_to(ms(40)));
        let opening = up_to(opening + opening / 4);
        match rng.u8(..20) {
            0..4 => Moment::Opening(opening),
            4 => Moment::Open,
            5..9 => Moment::Acknowledged(rng.usize(1..200)),
            9..13 => Moment::Writing(later),
            13..15 => Moment::Hearing(soon),
            15..17 => Moment::Replacing(soon / 4),
            17..19 => Moment::Closing(soon * 2),
            _ => Moment::Never,
        }
    }
}
