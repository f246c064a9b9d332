//! `bench node`: a cluster member that runs a plasmid node.

use std::collections::BTreeMap;
use std::error::Error;
use std::io::stdin;
use std::{process, thread};

use plasmid::{Change, Filter, MemberState, Node};

use super::system::new_value;

/// Runs a node that prints a line whenever a member joins, writes or fails. Each line on stdin
/// makes the node set a key to a new value.
pub(crate) fn run(id: &str) -> Result<(), Box<dyn Error>> {
    let node = Node::builder("bench").id(id).env().start()?;
    let host = node.host().clone();
    let news = host.news()?;
    let writer = host.clone();
    thread::spawn(move || {
        for _ in stdin().lines() {
            if writer.set("now", new_value()).is_err() {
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
                    let writer = String::from_utf8_lossy(origin.participant);
                    println!("EventMemberUpdate: {writer}");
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
            println!("EventMember{event}: {}", String::from_utf8_lossy(&member.id));
        }
    }
    Ok(())
}
