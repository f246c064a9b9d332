//! What nodes and gossipers both tell an operator.
//!
//! * [`metrics`] names the numbers, for all languages and for Prometheus.
//! * [`limits`] compares the limits of the members.

pub(crate) mod limits;
pub(crate) mod metrics;
