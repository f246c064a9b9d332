//! The thread of a node: it runs the driver, and reports how that has ended.

use std::panic::{AssertUnwindSafe, catch_unwind};

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::io::{Ending, Note};
use crate::node::mailbox::Mailbox;
use crate::node::net::Driver;
use crate::sys::{show_warning, wall_clock};

/// Runs until the engine has finished, and then closes the host.
pub(crate) fn run(driver: Driver, host: &Host, mailbox: &Mailbox) {
    let run = || driver.run().map(|ending| finish(ending, host, mailbox));
    match catch_unwind(AssertUnwindSafe(run)).unwrap_or(Err(Error::Panicked)) {
        Ok(errors) => mailbox.end(Error::Closed, errors),
        Err(error) => {
            host.lock().set_siblings(None);
            let note = Note::from(format!("the node has stopped: {error}"));
            let lines = mailbox.publish(None, vec![note], wall_clock());
            mailbox.end(error.clone(), (None, Some(error)));
            lines.iter().for_each(|line| log::warn!(target: "plasmid", "{line}"));
        }
    }
}

/// Logs the last warnings, and closes the host. Returns the errors of that, and of leaving.
fn finish(ending: Ending, host: &Host, mailbox: &Mailbox) -> (Option<Error>, Option<Error>) {
    let notes = ending.warnings.into_iter().map(Note::from).collect();
    for line in mailbox.publish(None, notes, wall_clock()) {
        if !mailbox.has_listener() && !log::log_enabled!(target: "plasmid", log::Level::Warn) {
            // Nobody reads the events of this node, and this is the last chance to be heard.
            show_warning(&line);
        }
        log::warn!(target: "plasmid", "{line}");
    }
    (host.close().err(), ending.unconfirmed)
}
