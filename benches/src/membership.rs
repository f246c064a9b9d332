//! `bench node`: a member for `membership.py`. It prints events in the format of Serf's log.

use std::collections::BTreeMap;
use std::error::Error;
use std::io::{Write as _, stdin, stdout};
use std::{process, thread};

use plasmid::{Change, Filter, MemberState, Node};

/// Runs a node that prints a line whenever a member joins, writes or fails. Each line on stdin
/// becomes the new value of a key.
pub(crate) fn run(id: &str) -> Result<(), Box<dyn Error>> {
    let node = Node::builder("bench").id(id).env().start()?;
    let host = node.host().clone();
    let news = host.news()?;
    let writer = host.clone();
    thread::spawn(move || {
        for value in stdin().lines().map_while(Result::ok) {
            if writer.set("now", value).is_err() {
                break;
            }
        }
        process::exit(0);
    });

    let (mut cursor, mut states) = (None, BTreeMap::new());
    while news.wait(None)? {
        let mut members_changed = false;
        loop {
            let changes = host.changes(cursor.as_deref(), 1_000, Filter::default())?;
            for change in &changes {
                if let Change::Set { origin, .. } = change {
                    report("Update", origin.participant);
                } else {
                    members_changed = true;
                }
            }
            cursor = Some(changes.cursor);
            if !changes.more {
                break;
            }
        }
        if !members_changed {
            continue;
        }
        for member in node.members()? {
            let before = states.insert(member.id.clone(), member.state);
            let event = match member.state {
                MemberState::Failed if before != Some(MemberState::Failed) => "Failed",
                _ if before.is_none() => "Join",
                _ => continue,
            };
            report(event, &member.id);
        }
    }
    Ok(())
}

fn report(event: &str, id: &[u8]) {
    // The benchmark closes the pipe when it ends.
    let _ = writeln!(stdout(), "EventMember{event}: {}", String::from_utf8_lossy(id));
}
