//! Executes the calls on readers of messages.

use plasmid::{MessageKind, Messages};

use super::{Outcome, Value};

/// Returns `[KIND,SENDER,TOPIC,VALUE]` for each queued message. A gap has no topic and no value.
pub(super) fn take(reader: &mut Messages) -> Outcome {
    let mut rows = Vec::new();
    while let Some(message) = reader.try_next()? {
        let content = |bytes: &[u8]| (message.kind() != MessageKind::Gap).then_some(bytes).into();
        let (kind, sender) = (message.kind().name().into(), message.sender().into());
        rows.push(Value::List(vec![
            kind,
            sender,
            content(message.topic()),
            content(message.value()),
        ]));
    }
    Ok(Value::List(rows))
}
