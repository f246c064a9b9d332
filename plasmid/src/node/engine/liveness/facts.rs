//! The evidence that members have failed: the closed or refused connections that this node has seen
//! (*losses*), and what other nodes say (*reports*).

use std::time::Duration;

use crate::node::card::tag::Tag;
use crate::node::engine::context::Context;
use crate::node::engine::liveness::cards::Reports;
use crate::node::engine::liveness::losses::Losses;

pub(super) struct Facts<'a> {
    pub(super) losses: &'a Losses,
    pub(super) reports: Reports,
    /// A random fraction of a time window, for which this node waits when any one node should act.
    /// Small values are rare, so most nodes see that another has acted before their turn.
    pub(super) stagger: f64,
}

impl Facts<'_> {
    /// A member's last proof of life, unless it is older than `since`, or a loss has followed.
    pub(super) fn proof(&self, member: Tag, since: Duration, cx: &Context) -> Option<Duration> {
        let heard_at = cx.health.record(member).heard_at;
        heard_at.filter(|at| *at >= since && self.losses.of(member).loss.is_none())
    }
}
