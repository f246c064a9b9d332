//! Tests of the failure detector alone. The simulation tests it in whole clusters.

use super::*;
use crate::node::engine::member_states::count_witnesses;
use crate::node::engine::member_states::tests::member;

const SECOND: Duration = Duration::from_secs(1);

/// A detector with the members a, b, c and d, and a clock.
struct Bed {
    detector: FailureDetector,
    members: Vec<MemberInfo<'static>>,
    now: Duration,
}

impl Bed {
    fn new() -> Self {
        let members = ["a", "b", "c", "d"].map(|id| member(id, &[])).to_vec();
        Bed { detector: FailureDetector::default(), members, now: Duration::ZERO }
    }

    fn update(&mut self) -> Findings {
        let witnesses = count_witnesses(&self.members);
        self.detector.update(&self.members, &witnesses, self.now, &mut Rng::with_seed(1))
    }

    /// Lets `time` pass, and returns the number of reported members and of asked members.
    fn after(&mut self, time: Duration) -> (usize, usize) {
        let end = self.now + time;
        let mut found = self.update();
        while let Some(at) = self.detector.next_at().filter(|at| *at <= end) {
            assert!(at > self.now, "the detector would spin");
            self.now = at;
            found = self.update();
        }
        self.now = end;
        (found.lost.len(), found.asked.len())
    }
}

#[test]
fn a_member_is_reported_after_two_misses_or_a_refusal() {
    let mut bed = Bed::new();
    bed.detector.on_missed(b"b", false);
    assert_eq!(bed.after(MAX_REPORT_DELAY), (0, 0));
    bed.detector.on_missed(b"b", false);
    assert_eq!(bed.after(MAX_REPORT_DELAY), (1, 0));
    bed.detector.on_missed(b"c", true);
    assert_eq!(bed.after(Duration::ZERO), (1, 0));
    assert_eq!(bed.after(MAX_REPORT_DELAY), (2, 0));
    assert!(bed.detector.on_heard(b"b", true, bed.now));
    assert_eq!(bed.after(Duration::ZERO), (1, 0));
}

#[test]
fn a_live_but_unreachable_member_gets_growing_grace_periods() {
    let mut bed = Bed::new();
    bed.detector.on_missed(b"c", true);
    assert_eq!(bed.after(MAX_REPORT_DELAY), (1, 0));
    for (version, grace) in [(6, MIN_GRACE), (7, 4 * MIN_GRACE)] {
        bed.members[2].last = (1, version);
        assert_eq!(bed.update(), Findings::default());
        bed.detector.on_missed(b"c", true);
        bed.now += grace;
        assert_eq!(bed.detector.next_at(), Some(bed.now));
        assert_eq!(bed.update(), Findings { to_probe: vec![b"c".into()], ..Findings::default() });
    }
    bed.detector.on_missed(b"c", true);
    assert_eq!(bed.after(MAX_REPORT_DELAY), (1, 0));
}

#[test]
fn a_new_process_inherits_no_grace_period() {
    let mut bed = Bed::new();
    for generation in 2..6 {
        bed.detector.on_missed(b"c", true);
        assert_eq!(bed.after(MAX_REPORT_DELAY), (1, 0), "before generation {generation}");
        bed.members[2].last = (generation, 1);
        assert_eq!(bed.after(Duration::ZERO), (0, 0));
    }
}

#[test]
fn a_node_reports_a_member_only_while_two_other_reports_are_missing() {
    let mut bed = Bed::new();
    (bed.members[1], bed.members[2]) = (member("b", &[("d", 5)]), member("c", &[("d", 5)]));
    bed.detector.on_missed(b"d", true);
    assert_eq!(bed.after(60 * SECOND), (0, 0));
    bed.members.remove(1);
    assert_eq!(bed.after(MAX_REPORT_DELAY), (1, 0));
}

#[test]
fn a_deadline_waits_for_the_last_updates_and_for_the_end_of_a_pause() {
    let mut bed = Bed::new();
    bed.detector.expect(b"b", 2 * SECOND, Doubt::Closed);
    assert_eq!(bed.after(2 * SECOND - IN_FLIGHT / 2), (0, 0));
    bed.members[1].last = (1, 6);
    assert_eq!(bed.after(IN_FLIGHT - Duration::from_millis(1)), (0, 0));
    bed.detector.on_paused(SECOND, bed.now);
    assert_eq!(bed.after(2 * SECOND - Duration::from_millis(1)), (0, 0));
    assert_eq!(bed.after(SECOND), (1, 0));
}

#[test]
fn a_member_without_a_connection_is_asked_before_it_is_reported() {
    let mut bed = Bed::new();
    [b"b", b"c"].into_iter().for_each(|id| bed.detector.on_unconnected(id, Duration::ZERO));
    assert_eq!(bed.after(ASK_AFTER / 2), (0, 0));
    assert_eq!(bed.after(ASK_AFTER), (0, 2));
    bed.members[1].last = (1, 6);
    assert_eq!(bed.after(ASK_TIMEOUT), (1, 0), "only b has answered");

    bed.detector.on_unconnected(b"b", bed.now);
    assert_eq!(bed.after(ASK_AFTER), (1, 0), "b is not asked again");
    bed.detector.on_failed(&bed.members[2]);
    bed.detector.on_unconnected(b"b", bed.now);
    assert_eq!(bed.after(ASK_AFTER), (1, 1), "unless another member fails");
}
