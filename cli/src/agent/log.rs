//! Writes the events of the node, the changes of members and the warnings of the agent to
//! standard error.

use std::sync::Mutex;
use std::time::{Duration, UNIX_EPOCH};

use plasmid::{Error, Event, Node, Throttle};

use crate::agent::backlog::STDERR;
use crate::agent::members::Members;
use crate::text::harmless;

/// The interval at which the log looks at the members. Their changes are no events of the node.
const MEMBERS_INTERVAL: Duration = Duration::from_millis(250);

/// Logs each event until the node has closed or failed, and returns the reason.
pub(super) fn follow(node: &Node) -> Error {
    let mut last = 0;
    let mut members = Members::default();
    loop {
        // Check first. Otherwise an event and the end could both come after the read.
        let running = node.wait_joined(Duration::ZERO);
        for event in node.events(last, MEMBERS_INTERVAL) {
            last = event.number;
            write(&event);
        }
        for text in node.host().read(|host| members.changes(host)).unwrap_or_default() {
            write(&Event { number: 0, at: UNIX_EPOCH.elapsed().unwrap_or_default(), text });
        }
        match running {
            Ok(()) | Err(Error::TimedOut(_)) => {}
            Err(reason) => return reason,
        }
    }
}

/// Logs a warning of the agent itself, at most once a minute for each subject.
pub(super) fn warn(subject: &str, text: String) {
    static THROTTLE: Mutex<Throttle> = Mutex::new(Throttle::new());
    let at = UNIX_EPOCH.elapsed().unwrap_or_default();
    if THROTTLE.lock().is_ok_and(|mut throttle| throttle.allows(subject, at)) {
        write(&Event { number: 0, at, text });
    }
}

fn write(event: &Event) {
    STDERR.add(&line(event));
}

/// An event can quote a peer, who must not forge a line or command the terminal.
fn line(event: &Event) -> String {
    let time = humantime::format_rfc3339_millis(UNIX_EPOCH + event.at);
    format!("{time} {}\n", harmless(&event.text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_is_one_line_without_control_characters() {
        let text = "é\n\x1b[2J\u{9b}".to_owned();
        let event = Event { number: 1, at: Duration::from_millis(1500), text };
        assert_eq!(line(&event), "1970-01-01T00:00:01.500Z é\\n\\u{1b}[2J\\u{9b}\n");
    }
}
