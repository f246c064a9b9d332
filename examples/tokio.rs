//! A tokio program that awaits the changes of its cluster.

use plasmid::{Change, Filter, Node, NodeOptions};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let cluster = std::env::args().nth(1).unwrap_or_else(|| "shop".into());
    let node = Node::start(cluster, NodeOptions::default())?;
    node.host().set("load", "17")?;

    let news = node.host().news()?;
    let mut cursor = None;
    loop {
        let changes = node.host().changes(cursor.as_deref(), usize::MAX, Filter::default())?;
        for change in &changes {
            if let Change::Set { origin, key, value } = change {
                let [id, key, value] = [origin.participant, key, value].map(<[u8]>::escape_ascii);
                println!("{id}: {key} is {value}");
            }
        }
        cursor = Some(changes.cursor);
        news.wait_async().await?;
    }
}
