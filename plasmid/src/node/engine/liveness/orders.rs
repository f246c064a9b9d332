//! What the engine must do on the network, for the failure detection.

use crate::node::card::tag::Tag;

#[derive(Debug, Default)]
pub(crate) struct Orders {
    /// The watched members that are due for a sign of life. A round can give that too.
    pub(crate) routine: Vec<Tag>,
    /// The members to ping, on the connections that exist.
    pub(crate) pings: Vec<Tag>,
    /// The members to check with a round, on a new connection if necessary.
    pub(crate) calls: Vec<Tag>,
    /// Whether to check all connections, because a fault seldom hits only one.
    pub(crate) is_sweep: bool,
}
