//! A test program that runs one node.
//!
//! Usage: `node CLUSTER ID [SECRET]`
//!
//! It reads one command per line, and prints one line in response:
//!
//! * `write KEY LENGTH`: sets the key in its own map and in the shared map, and prints `ok`.
//! * `held`: prints the total number of values in all maps, including the shared map.
//! * `report`: prints the node's diagnostic report as JSON.
//! * `failed`: prints the ids of all members that this node has ever marked as failed.
//!
//! At the end of its input, the process exits without closing the node.

use std::collections::BTreeSet;
use std::env;
use std::io::{self, Write as _};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use plasmid::{Error, MemberState, Node, NodeOptions, Secret};

/// The interval between checks for failed members.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

fn main() -> Result<(), Error> {
    let mut arguments = env::args().skip(1);
    let cluster = arguments.next().unwrap_or_default();
    let mut options = NodeOptions { id: arguments.next().map(Into::into), ..Default::default() };
    options.config.secrets = arguments.map(Secret::new).collect::<Result<_, _>>()?;
    let node = Arc::new(Node::start(cluster, options)?);

    let failed = Arc::new(Mutex::new(BTreeSet::new()));
    let (watched, seen) = (Arc::clone(&node), Arc::clone(&failed));
    thread::spawn(move || {
        while let Ok(members) = watched.members() {
            let members = members.into_iter().filter(|one| one.state == MemberState::Failed);
            let ids = members.map(|one| String::from_utf8_lossy(&one.id).into_owned());
            seen.lock().unwrap_or_else(PoisonError::into_inner).extend(ids);
            thread::sleep(POLL_INTERVAL);
        }
    });

    for line in io::stdin().lines().map_while(Result::ok) {
        let answer = match line.split(' ').collect::<Vec<_>>()[..] {
            ["write", key, length] => {
                let value = vec![b'x'; length.parse().unwrap_or_default()];
                node.host().set(key, &value)?;
                node.host().shared().set(key, &value)?;
                "ok".to_owned()
            }
            ["held"] => held(&node)?.to_string(),
            ["report"] => node.report()?,
            _ => {
                let failed = failed.lock().unwrap_or_else(PoisonError::into_inner);
                failed.iter().map(String::as_str).collect::<Vec<_>>().join(" ")
            }
        };
        if writeln!(io::stdout(), "{answer}").is_err() {
            break;
        }
    }
    // `exit` runs no destructors, so to its peers the node appears to have been killed.
    std::process::exit(0)
}

/// Counts the values in all maps of a node, including the shared map.
fn held(node: &Node) -> Result<usize, Error> {
    let view = node.host().view()?;
    let own: usize = view.participants().iter().map(|one| one.entries().len()).sum();
    Ok(own + view.shared_entries().len())
}
