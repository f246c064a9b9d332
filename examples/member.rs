//! Publishes its load, and prints everything that the members of its cluster write.
//! Usage: `member [CLUSTER [VALUE]]`. With a value, it also sets the shared flag "sale".

use plasmid::{Change, Error, Filter, Node, NodeOptions};

fn main() -> Result<(), Error> {
    let cluster = std::env::args().nth(1).unwrap_or_else(|| "shop".into());
    let node = Node::start(cluster, NodeOptions::default())?;
    let host = node.host();
    host.set("load", "17")?; // only this node writes this key
    if let Some(value) = std::env::args().nth(2) {
        host.shared().set("sale", value)?; // every node may write this key
    }

    let (news, mut cursor) = (host.news()?, None);
    while news.wait(None)? {
        let changes = host.changes(cursor.as_deref(), usize::MAX, Filter::default())?;
        for change in &changes {
            if let Change::Set { origin, key, value } = change {
                let [id, key, value] = [origin.participant, key, value].map(<[u8]>::escape_ascii);
                println!("{id}: {key} is {value}");
            }
        }
        cursor = Some(changes.cursor);
    }
    Ok(())
}
