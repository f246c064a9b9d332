//! The host's clock. The program sets it, and it never goes back.

use crate::wire::bounds::MAX_GENERATION;

/// The latest time to which a program can set the clock: about 8,900 years after 1970. The clock
/// can still go on from there.
const MAX_WALL_MS: u64 = 1 << 48;

/// The host's clock, in milliseconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Clock {
    /// The time that the host uses. It never goes back.
    pub(crate) now_ms: u64,
    /// The time that the program has set last.
    pub(crate) wall_ms: u64,
    /// The latest time that the program has ever set.
    pub(crate) latest_ms: u64,
    /// The time by which the clock advanced when it was last set.
    pub(crate) step_ms: u64,
}

impl Clock {
    /// A clock that was set for the first time.
    pub(crate) const fn first(now_ms: u64) -> Self {
        Clock { now_ms, wall_ms: now_ms, latest_ms: now_ms, step_ms: 0 }
    }

    /// The clock after the program has set it to `told_ms`. If the program's clock was set back,
    /// the host's clock continues from where it was.
    pub(crate) fn advance(before: Option<Clock>, wall_ms: u64) -> Self {
        let wall_ms = wall_ms.min(MAX_WALL_MS);
        let Some(Clock { now_ms: before_ms, wall_ms: last_ms, latest_ms, .. }) = before else {
            return Clock::first(wall_ms);
        };
        // If the program's clock was set back and is now past its latest time again, only the time
        // since then counts. The rest has counted already.
        let since = if last_ms < latest_ms && wall_ms >= latest_ms { latest_ms } else { last_ms };
        let now_ms = before_ms.saturating_add(wall_ms.saturating_sub(since));
        // Durations must fit into messages.
        let now_ms = now_ms.min(MAX_GENERATION);
        let (latest_ms, step_ms) = (latest_ms.max(wall_ms), now_ms - before_ms);
        Clock { now_ms, wall_ms, latest_ms, step_ms }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clock_never_goes_back() {
        let mut clock = None;
        for (wall, now) in [(100, 100), (150, 150), (50, 150), (60, 160), (170, 180), (180, 190)] {
            clock = Some(Clock::advance(clock, wall));
            assert_eq!(clock.map(|clock| clock.now_ms), Some(now), "wall clock at {wall}");
        }
    }
}
