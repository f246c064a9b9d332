//! A member that runs a plasmid node.

use plasmid::{Change, Filter, Host, Node, NodeOptions};

use super::client::{Client, Inbox, Value, retry, spawn};
use super::setup::Setup;
use crate::error::Result;

/// The maximum number of changes in one call of `changes`.
const PAGE: usize = 1_024;

pub(super) struct NodeClient {
    node: Node,
    is_shared: bool,
}

impl NodeClient {
    /// Starts a node, and waits until it knows all members.
    pub(super) fn start(setup: &Setup, member: usize, inbox: Inbox) -> Result<NodeClient> {
        let mut options = NodeOptions { id: Some(member.to_string().into()), ..Default::default() };
        let limits = &mut options.config.limits;
        limits.shared_keys = limits.shared_keys.max(setup.size);
        let node = Node::builder("bench").options(options).env().start()?;
        node.wait_ready(std::time::Duration::from_secs(300))?;
        if setup.reads(member) {
            let host = node.host().clone();
            spawn(move || read(&host, &inbox));
        }
        retry(|| match node.members()?.len() {
            known if known >= setup.processes => Ok(()),
            known => Err(format!("node {member} has found only {known} members").into()),
        })?;
        Ok(NodeClient { node, is_shared: setup.is_shared })
    }
}

impl Client for NodeClient {
    fn write(&mut self, key: &[u8], value: &Value) -> Result<()> {
        let host = self.node.host();
        if self.is_shared { host.shared().set(key, value) } else { host.set(key, value) }?;
        Ok(())
    }
}

fn read(host: &Host, inbox: &Inbox) -> Result<()> {
    let news = host.news()?;
    let mut cursor = None;
    while news.wait(None)? {
        read_changes(host, &mut cursor, inbox)?;
    }
    Ok(())
}

/// Puts the values of all changes after `cursor` into the inbox, and advances `cursor`.
pub(super) fn read_changes(host: &Host, cursor: &mut Option<Vec<u8>>, inbox: &Inbox) -> Result<()> {
    loop {
        let changes = host.changes(cursor.as_deref(), PAGE, Filter::default())?;
        for change in changes.iter() {
            if let Change::Set { value, .. } = change {
                inbox.put(value);
            }
        }
        *cursor = Some(changes.cursor);
        if !changes.more {
            return Ok(());
        }
    }
}
