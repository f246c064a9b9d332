//! `plasmid broadcast`, `plasmid send` and `plasmid messages`.

use std::time::Duration;

use plasmid::core::internal::Scope;
use plasmid::{Message, MessageKind, NodeBuilder, Settings};

use crate::args::Outgoing;
use crate::commands::write::read_value;
use crate::confirm::{Writes, confirm};
use crate::failure::{Code, Failure, Result};
use crate::limits::{Bound, Bounds};
use crate::output::Output;
use crate::text::{self, quoted};
use crate::visit::{MAX_VALUE_BYTES, Visit};

/// The bytes that a message takes beside its topic and its value.
const OVERHEAD: usize = 192;

/// Sends a message to one member or to all, and leaves. Returns the number of members that have it.
pub(crate) fn send(
    settings: Settings,
    timeout: Duration,
    member: Option<&[u8]>,
    message: &Outgoing,
) -> Result<usize> {
    // Read first, so that the command is a member for a moment only.
    let rule = format!("the limit value_bytes is at most {MAX_VALUE_BYTES}");
    let value = read_value(&message.value, &Bound { max: MAX_VALUE_BYTES, rule })?;
    // Join as a member that needs no keys. A visitor has no log, and so cannot send.
    let no_keys = |node: NodeBuilder| node.scope(Scope::Key([].into()));
    let visit = Visit::join(settings, timeout, no_keys)?;
    let result = post(&visit, member, message, value);
    visit.end();
    result
}

fn post(visit: &Visit, member: Option<&[u8]>, message: &Outgoing, value: Vec<u8>) -> Result<usize> {
    let host = visit.host();
    let limit = Bounds::of(visit)?.value_bytes;
    let topic = message.topic.as_encoded_bytes();
    let len = topic.len() + value.len() + OVERHEAD;
    if len as u64 > limit.max {
        return Err(Failure::usage(format!("the message needs {len} bytes, but {}", limit.rule)));
    }
    match member {
        None => host.broadcast(topic, value),
        Some(id) if visit.live_members()?.iter().any(|it| it.id == id) => {
            host.send(id, topic, value)
        }
        Some(id) => {
            return Err(Failure::new(Code::No, format!("there is no live member {}", quoted(id))));
        }
    }
    .map_err(Failure::usage)?;
    confirm(visit, &Writes::new(), message.quorum)
}

/// Prints each message and each gap, until the process is ended.
pub(crate) fn print_all(out: &mut Output, visit: &Visit, prefix: &[u8]) -> Result {
    let mut messages = visit.host().messages(prefix)?;
    while let Some(message) = messages.next() {
        print(out, &message?)?;
        if messages.buffered() == 0 {
            out.flush()?;
        }
    }
    Ok(())
}

fn print(out: &mut Output, message: &Message) -> Result {
    let fields = [
        ("kind", message.kind().name().as_bytes()),
        ("sender", message.sender()),
        ("topic", message.topic()),
        ("value", message.value()),
    ];
    let fields = fields.into_iter().take(if message.kind() == MessageKind::Gap { 2 } else { 4 });
    if out.is_json {
        out.json(&text::object(fields))
    } else {
        out.fields(&Vec::from_iter(fields.map(|(_, bytes)| bytes)))
    }
}
