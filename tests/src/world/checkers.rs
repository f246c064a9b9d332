//! The properties that a test can check in a world, one per file.

mod budgets;
mod change_feed;
mod complete_rounds;
mod conflicts;
mod convergence;
mod copies;
mod deliveries;
mod durability;
mod limits;
mod messages;
mod newest_wins;
mod own_maps;
mod quiescence;
mod refusals;
mod restarts;
mod totals;
mod unique_versions;

pub use budgets::Budgets;
pub use change_feed::ChangeFeed;
pub use complete_rounds::CompleteRounds;
pub use conflicts::Conflicts;
pub use convergence::{Convergence, Transport, in_sync, in_sync_beside_orphans};
pub use copies::Copies;
pub use deliveries::Deliveries;
pub use durability::Durability;
pub use limits::WithinLimits;
pub use messages::Messages;
pub use newest_wins::NewestWins;
pub use own_maps::OwnMaps;
pub use quiescence::Quiescence;
pub use refusals::Refusals;
pub use restarts::Restarts;
pub use totals::Totals;
pub use unique_versions::UniqueVersions;
