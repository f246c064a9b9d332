//! The properties that a test can check in a world, one per file.

mod budgets;
mod change_feed;
mod complete_rounds;
mod conflicts;
mod convergence;
mod copies;
mod limits;
mod messages;
mod newest_wins;
mod quiescence;
mod refusals;
mod restarts;

pub use budgets::Budgets;
pub use change_feed::ChangeFeed;
pub use complete_rounds::CompleteRounds;
pub use conflicts::Conflicts;
pub use convergence::{Convergence, Transport, in_sync};
pub use copies::Copies;
pub use limits::WithinLimits;
pub use messages::Messages;
pub use newest_wins::NewestWins;
pub use quiescence::Quiescence;
pub use refusals::Refusals;
pub use restarts::Restarts;
