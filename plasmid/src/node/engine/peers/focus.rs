//! Lets a new node take the state from one peer: the one whose connection opens first.
//!
//! First rounds with several members would each bring the whole state. The nodes of this machine
//! are called first, and a near seed answers before a far one. A member uses its other connections
//! as soon as one round is complete. Most visitors exit within milliseconds, so a visitor stays on
//! the connection that makes it ready. If it lives longer, it connects like any node.

use std::time::Duration;

use crate::node::engine::io::LinkId;

/// The age until which a visitor uses one connection.
const BRIEF_VISIT: Duration = Duration::from_secs(1);

/// The time that a connection gets before the next one is tried too.
const HEAD_START: Duration = Duration::from_millis(200);

/// The state of this rule. The default is that of a node for which it has ended.
#[derive(Debug, Default)]
pub(crate) struct Focus {
    /// The uptime at which the rule ends.
    end: Duration,
    is_visitor: bool,
    /// The chosen connection, and the uptime until which no other one is opened or started.
    chosen: Option<(LinkId, Duration)>,
}

impl Focus {
    pub(crate) const fn of_visitor() -> Self {
        Focus { end: BRIEF_VISIT, is_visitor: true, chosen: None }
    }

    pub(crate) const fn of_member() -> Self {
        Focus { end: Duration::MAX, is_visitor: false, chosen: None }
    }

    pub(super) fn on_round_completed(&mut self) {
        if !self.is_visitor {
            *self = Focus::default();
        }
    }

    /// Whether the node is a new visitor. It then also tries the local ports one at a time.
    pub(super) fn applies(&self, now: Duration) -> bool {
        self.is_visitor && now < self.end
    }

    /// Keeps or replaces the chosen connection. `unused` is one that has had no round.
    pub(super) fn update(
        &mut self,
        is_open: impl Fn(LinkId) -> bool,
        unused: impl FnOnce() -> Option<LinkId>,
        is_settled: bool,
        now: Duration,
    ) {
        let kept = self.chosen.map(|(id, until)| (id, if is_settled { self.end } else { until }));
        let kept = kept.filter(|(id, until)| now < *until && is_open(*id));
        let can_choose = now < self.end && !is_settled;
        let next = || Some((can_choose.then(unused)??, self.end.min(now + HEAD_START)));
        self.chosen = kept.or_else(next);
        // Silent programs on local ports must not hold a member up one after the other.
        self.end = self.until().filter(|_| !self.is_visitor).unwrap_or(self.end);
    }

    /// The uptime until which no connection is opened.
    pub(super) fn until(&self) -> Option<Duration> {
        self.chosen.map(|(_, until)| until)
    }

    /// Whether the connection may start its first round.
    pub(super) fn allows(&self, id: LinkId) -> bool {
        self.chosen.is_none_or(|(chosen, _)| chosen == id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_silent_or_closed_connection_gives_way_to_the_next() {
        let mut focus = Focus::of_visitor();
        focus.update(|_| true, || Some(1), false, Duration::ZERO);
        focus.update(|_| true, || Some(2), false, HEAD_START / 2);
        assert!(focus.allows(1) && !focus.allows(2));
        focus.update(|_| true, || Some(2), false, HEAD_START);
        assert!(focus.allows(2) && !focus.allows(3));
        focus.update(|id| id != 2, || Some(3), false, HEAD_START);
        assert!(focus.allows(3));
    }

    #[test]
    fn a_ready_visitor_stays_on_its_connection_only_while_it_is_new() {
        let mut focus = Focus::of_visitor();
        focus.update(|_| true, || Some(1), false, Duration::ZERO);
        focus.update(|_| true, || Some(2), true, HEAD_START);
        assert_eq!((focus.allows(2), focus.until()), (false, Some(BRIEF_VISIT)));
        focus.update(|_| true, || Some(2), true, BRIEF_VISIT);
        assert_eq!((focus.allows(2), focus.until()), (true, None));
    }

    #[test]
    fn other_nodes_have_no_focus() {
        let mut focus = Focus::default();
        focus.update(|_| true, || Some(1), false, Duration::ZERO);
        assert_eq!(focus.until(), None);
    }
}
