//! On Windows, a signal puts a ticket into a queue, and a Python thread wakes the event loop.
//!
//! The signalling thread cannot call Python itself. It may hold the host's lock, for which a thread
//! with the GIL may be waiting.

use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::task::Wake;

use pyo3::prelude::*;

use crate::news::News;

static TICKETS: Mutex<Vec<u64>> = Mutex::new(Vec::new());
static HAS_TICKETS: Condvar = Condvar::new();

struct Ticket(u64);

impl Wake for Ticket {
    fn wake(self: Arc<Self>) {
        TICKETS.lock().unwrap_or_else(PoisonError::into_inner).push(self.0);
        HAS_TICKETS.notify_one();
    }
}

#[pymethods]
impl News {
    /// Make `take_tickets` return `ticket` once, as soon as the host has new changes.
    fn post_when_signalled(&self, ticket: u64) {
        self.news.wake_when_signalled(&Arc::new(Ticket(ticket)).into());
    }

    /// Wait for the posted tickets of all hosts.
    #[staticmethod]
    fn take_tickets(py: Python<'_>) -> Vec<u64> {
        py.detach(|| {
            let tickets = TICKETS.lock().unwrap_or_else(PoisonError::into_inner);
            let tickets = HAS_TICKETS.wait_while(tickets, |tickets| tickets.is_empty());
            std::mem::take(&mut *tickets.unwrap_or_else(PoisonError::into_inner))
        })
    }
}
