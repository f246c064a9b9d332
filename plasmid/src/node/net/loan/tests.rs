//! Tests with a real poll and a virtual clock.

use super::*;
use crate::skip::skip;
use crate::sys::poll::{Background, CAN_LEND, Sockets};

struct Bed {
    loans: Loans,
    background: Background,
    now: Instant,
    /// Stands for a socket.
    socket: Flag,
    _others: (Sockets, Flag),
}

impl Bed {
    fn new() -> Option<Self> {
        if !CAN_LEND {
            skip("on this platform, readers do not run the loop");
            return None;
        }
        let [flag, socket] = [(); 2].map(|()| Flag::new().expect("a flag"));
        let (sockets, now) = (Sockets::new().expect("a poll"), Instant::now());
        socket.register(sockets.registry(), mio::Token(1)).expect("a poll");
        let (background, lender) = Background::new(&sockets, &flag).expect("a poll");
        let loans = Loans::new(lender, now);
        Some(Bed { loans, background, now, socket, _others: (sockets, flag) })
    }

    /// Lets a reader come and go for `time`. Returns the time until the next review.
    fn run(&mut self, loans: u32, time: Duration) -> Option<Duration> {
        (0..loans).for_each(|_| assert!(self.loans.borrow().is_some()));
        self.now += time;
        self.loans.review(self.now).map(|at| at - self.now)
    }

    fn wakes_background(&mut self) -> bool {
        self.socket.wake();
        self.background.wait(Duration::ZERO).expect("a poll").sockets
    }

    fn wakes_background_after_a_loan(&mut self) -> bool {
        assert!(self.loans.borrow().is_some());
        self.wakes_background()
    }
}

#[test]
fn only_a_busy_reader_keeps_the_sockets() {
    let Some(mut bed) = Bed::new() else { return };
    for (loans, terms, is_busy) in
        [(3, 1, false), (4, 1, true), (39, 10, false), (40, 10, true), (0, 1, false)]
    {
        // The last check has made one loan too.
        bed.loans.state().term.1 = 0;
        assert_eq!(bed.run(loans, TERM * terms), is_busy.then_some(TERM));
        assert_eq!(bed.wakes_background_after_a_loan(), !is_busy, "{loans} in {terms}");
    }
}

#[test]
fn the_background_thread_takes_the_sockets_from_an_absent_reader_whenever_it_runs() {
    let Some(mut bed) = Bed::new() else { return };
    bed.run(100, TERM);
    assert!(!bed.wakes_background_after_a_loan());
    assert_eq!(bed.run(0, TERM / 4), Some(TERM * 3 / 4));
    assert!(bed.background.wait(Duration::ZERO).expect("a poll").sockets, "nothing is lost");
}

#[test]
fn a_reader_that_outlasts_the_watch_returns_the_sockets_itself() {
    let Some(mut bed) = Bed::new() else { return };
    bed.run(100, TERM);
    let loan = bed.loans.borrow();
    assert!(loan.is_some() && bed.loans.borrow().is_none());
    assert_eq!(bed.loans.review(bed.now + TERM), None);
    bed.socket.wake();
    assert!(!bed.background.wait(Duration::ZERO).expect("a poll").sockets);
    drop(loan);
    assert!(bed.wakes_background());
}
