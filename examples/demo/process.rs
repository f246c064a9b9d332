//! One process of the demo. The other `process.*` files are the same program in other languages.
//!
//! The process joins the cluster, and reacts to three shared keys:
//!
//! * `flag`: it copies the value to its own key `flag`.
//! * `check`: it sets its own key `checksum` to the value of `check`, followed by a checksum of all
//!   maps.
//! * `stop`: it exits.

use plasmid::{Change, Error, Filter, Node, NodeOptions, View};

fn main() -> Result<(), Error> {
    let cluster = std::env::args().nth(1).unwrap_or_else(|| "demo".into());
    let node = Node::start(cluster, NodeOptions::default())?;
    let host = node.host();
    host.set("language", "Rust")?;
    host.set("pid", std::process::id().to_string())?;

    let (news, mut cursor) = (host.news()?, None);
    while news.wait(None)? {
        let changes = host.changes(cursor.as_deref(), usize::MAX, Filter::default())?;
        for change in changes.iter().filter(|change| change.origin().is_shared) {
            match change {
                Change::Set { key: b"flag", value, .. } => {
                    host.set("flag", value)?;
                }
                Change::Set { key: b"check", value, .. } => {
                    host.set("checksum", [value, b" ", &checksum(&host.view()?)].concat())?;
                }
                Change::Set { key: b"stop", .. } => return Ok(()),
                _ => {}
            }
        }
        cursor = Some(changes.cursor);
    }
    Ok(())
}

/// A checksum of all maps. It uses FNV-1a, which takes only a few lines in every language.
fn checksum(view: &View) -> Vec<u8> {
    let mut checksum = 0xcbf2_9ce4_8422_2325_u64;
    for participant in view.participants() {
        // Skip the published checksums, which change while the processes compute theirs.
        for entry in participant.entries().iter().filter(|entry| entry.key != b"checksum") {
            for part in [participant.id(), entry.key, entry.value.unwrap_or_default()] {
                // A zero byte ends each part. So "ab" and "c" differ from "a" and "bc".
                for byte in part.iter().chain(&[0]) {
                    checksum = (checksum ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
                }
            }
        }
    }
    format!("{checksum:016x}").into_bytes()
}
