//! Two hosts gossip once, and each learns what the other one has set.

use plasmid::{Config, Error, Host};

fn main() -> Result<(), Error> {
    let a = Host::new("a", Config::default())?;
    let b = Host::new("b", Config::default())?;
    a.set("color", "red")?;
    b.set("shape", "round")?;

    // One round: a starts, and the hosts answer each other until there is no answer.
    // In a real program, the messages cross a network.
    let budget = 1200; // bytes, for example one datagram
    let mut message = Some(a.initiate(budget)?);
    for receiver in [&b, &a].into_iter().cycle() {
        let Some(bytes) = message else { break };
        message = receiver.receive(&bytes, budget)?.message;
    }

    let text =
        |value: Option<Vec<u8>>| String::from_utf8_lossy(&value.unwrap_or_default()).into_owned();
    println!("a knows that b's shape is {}", text(a.get_from("b", "shape")?));
    println!("b knows that a's color is {}", text(b.get_from("a", "color")?));
    Ok(())
}
