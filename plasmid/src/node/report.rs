//! The diagnostic report of a node, as JSON.

use std::fmt::Write as _;
use std::time::Duration;

use crate::error::Error;
use crate::node::Node;
use crate::node::stats::Stats;

impl Node {
    /// Returns a diagnostic report as JSON: the node's id, addresses, statistics, members, current
    /// problems and recent events.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`](crate::Host::get).
    pub fn report(&self) -> Result<String, Error> {
        let id = self.host.read(|host| host.id().to_vec())?;
        let members = self.members()?.into_iter().map(|member| {
            let addresses = list(member.addresses.iter().map(|address| text(&address.to_string())));
            let (id, state) = (bytes(&member.id), member.state.name());
            format!("{{\"id\":{id},\"state\":\"{state}\",\"addresses\":{addresses}}}")
        });
        let events = self.events(0, Duration::ZERO).into_iter().map(|event| {
            let (at, text) = (event.at.as_millis(), text(&event.text));
            format!("{{\"number\":{},\"at_ms\":{at},\"text\":{text}}}", event.number)
        });
        let problems: Vec<String> = if self.is_forked() {
            Vec::new()
        } else {
            self.host.file_problem().into_iter().chain(self.control.problems()).collect()
        };
        Ok(format!(
            "{{\"id\":{},\"addresses\":{},\"stats\":{},\"members\":{},\
             \"problems\":{},\"events\":{}}}",
            bytes(&id),
            list(self.addresses().iter().map(|address| text(&address.to_string()))),
            stats(&self.stats()),
            list(members),
            list(problems.iter().map(|problem| text(problem))),
            list(events),
        ))
    }
}

fn stats(stats: &Stats) -> String {
    let Stats { peers, rounds, bytes_in, bytes_out, refused } = stats;
    let refused = [
        ("malformed", refused.malformed),
        ("foreign", refused.foreign),
        ("too_large", refused.too_large),
        ("unsealed", refused.unsealed),
        ("unknown_secret", refused.unknown_secret),
    ];
    let refused = refused.map(|(reason, count)| format!("\"{reason}\":{count}")).join(",");
    format!(
        "{{\"peers\":{peers},\"rounds\":{rounds},\"bytes_in\":{bytes_in},\
         \"bytes_out\":{bytes_out},\"refused\":{{{refused}}}}}"
    )
}

fn list(items: impl Iterator<Item = String>) -> String {
    format!("[{}]", items.collect::<Vec<_>>().join(","))
}

/// Encodes an id as a JSON string. Invalid UTF-8 is replaced by U+FFFD.
fn bytes(id: &[u8]) -> String {
    text(&String::from_utf8_lossy(id))
}

fn text(text: &str) -> String {
    let mut json = String::from('"');
    for char in text.chars() {
        match char {
            '"' | '\\' => json.extend(['\\', char]),
            char if char.is_control() => {
                // Writing to a string cannot fail.
                let _ = write!(json, "\\u{:04x}", u32::from(char));
            }
            char => json.push(char),
        }
    }
    json.push('"');
    json
}
