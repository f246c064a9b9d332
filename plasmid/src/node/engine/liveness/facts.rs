//! The losses and reports from which liveness judges the members.

use std::time::Duration;

use crate::node::card::tag::Tag;
use crate::node::engine::context::Context;
use crate::node::engine::liveness::cards::Reports;
use crate::node::engine::liveness::losses::Losses;

pub(super) struct Facts<'a> {
    pub(super) losses: &'a Losses,
    pub(super) reports: Reports,
    /// When one of many nodes should act, this node waits for this part of a time window, from 0 to
    /// 1. Few nodes have a small part, so most see that another one has acted.
    pub(super) stagger: f64,
}

impl Facts<'_> {
    /// A member's last proof of life, unless it is older than `since`, or a loss has followed.
    pub(super) fn proof(&self, member: Tag, since: Duration, cx: &Context) -> Option<Duration> {
        let heard_at = cx.health.record(member).heard_at;
        heard_at.filter(|at| *at >= since && self.losses.of(member).loss.is_none())
    }
}
