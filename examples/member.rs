//! Publishes its load, and prints everything that the members of its cluster write.
//! Usage: `member [CLUSTER [VALUE]]`. With a value, it also sets the shared flag "sale".

use plasmid::{Change, Error, Node};

fn main() -> Result<(), Error> {
    let cluster = std::env::args().nth(1).unwrap_or_else(|| "shop".into());
    let node = Node::builder(cluster).start()?;
    let host = node.host();
    host.set("load", "17")?; // only this node writes this key
    if let Some(value) = std::env::args().nth(2) {
        host.shared().set("sale", value)?; // every node may write this key
    }

    for item in host.watch() {
        if let Change::Set { origin, key, value } = item?.change() {
            let [id, key, value] = [origin.participant, key, value].map(<[u8]>::escape_ascii);
            println!("{id}: {key} is {value}");
        }
    }
    Ok(())
}
