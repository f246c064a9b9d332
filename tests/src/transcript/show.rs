//! Formats the output of transcript commands.

use crate::recorder::Value;
use crate::words;

/// Formats a value as one line, or a list as one line per element. An empty list is `none`.
pub(super) fn lines(value: &Value) -> Vec<String> {
    match value {
        Value::List(values) if !values.is_empty() => values.iter().map(words_of).collect(),
        Value::List(_) | Value::None => vec!["none".to_owned()],
        Value::Flag(flag) => vec![if *flag { "yes" } else { "no" }.to_owned()],
        _ => vec![words_of(value)],
    }
}

/// Formats a value, or the fields of a row separated by spaces. Fields that are `None` are omitted.
fn words_of(value: &Value) -> String {
    match value {
        Value::Bytes(bytes) => words::print(bytes),
        Value::List(fields) => {
            let fields = fields.iter().filter(|field| **field != Value::None);
            fields.map(words_of).collect::<Vec<_>>().join(" ")
        }
        other => other.to_string(),
    }
}

/// Reorders the fields of a change from the recording format to the transcript format.
pub(super) fn change(change: &Value) -> Value {
    let [kind, participant, key, value, version, generation, is_shared] = change.list() else {
        return change.clone();
    };
    let generation = if *is_shared == Value::Flag(true) { &"shared".into() } else { generation };
    [kind, participant, version, generation, key, value].into_iter().cloned().collect()
}
