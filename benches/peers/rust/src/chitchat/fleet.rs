//! A cold start of a fleet. Each node starts with only its own key. The nodes gossip in the same
//! order as the hosts in plasmid's simulation.

use std::error::Error;

use chitchat::spawn_chitchat;
use chitchat::transport::ChannelTransport;
use serde_json::{Value, json};
use tokio::runtime::Builder;
use tokio::task::yield_now;

use super::pair::{MESSAGES, chitchat_id, config, rest, text};
use crate::input::{Values, key};

/// Returns the number of gossip periods until all nodes are in sync, and the bytes sent per node.
pub(crate) fn spreading(count: usize) -> Result<Value, Box<dyn Error>> {
    let runtime = Builder::new_current_thread().enable_time().build()?;
    let transport = ChannelTransport::default();
    runtime.block_on(async {
        let mut nodes = Vec::new();
        for number in 0..count {
            let node = spawn_chitchat(config(number), vec![], &transport).await?;
            let (key, value) = (text(key(number)), text(Values::of(number).next(16)));
            node.with_chitchat(|node| node.self_node_state().set(&key, &value)).await;
            nodes.push(node);
        }
        rest().await;
        let before = transport.statistics().num_bytes_total;
        let mut rng = fastrand::Rng::with_seed(1);
        let mut turns: Vec<usize> = (0..count).collect();
        rng.shuffle(&mut turns);
        // Consume the same random numbers as plasmid's simulation, so that both pick the same
        // peers.
        (0..count).for_each(|_| _ = rng.f64());
        let mut rounds = 0;
        let mut is_in_sync = vec![false; count];
        while is_in_sync.contains(&false) {
            let caller = turns[rounds % count];
            let called = (caller + rng.usize(1..count)) % count;
            let until = transport.statistics().num_messages_total + MESSAGES;
            nodes[caller].gossip(chitchat_id(called).gossip_advertise_addr)?;
            while transport.statistics().num_messages_total < until {
                yield_now().await;
            }
            rest().await;
            for at in [caller, called] {
                let held = nodes[at].with_chitchat(|node| {
                    node.node_states().values().filter(|held| held.num_key_values() > 0).count()
                });
                is_in_sync[at] = held.await == count;
            }
            rounds += 1;
        }
        let bytes = (transport.statistics().num_bytes_total - before) as f64 / count as f64;
        Ok(json!({ "all": rounds as f64 / count as f64, "bytes": bytes }))
    })
}
