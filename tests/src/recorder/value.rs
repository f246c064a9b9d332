//! The arguments and results of calls, and their text format in recordings.

use std::fmt;

use crate::words::digits;

/// An argument or a result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Value {
    /// There is no result.
    None,
    /// A boolean.
    Flag(bool),
    /// A number.
    Number(u64),
    /// A total, or an amount to add to one.
    Signed(i64),
    /// A keyword, such as `present`. In a result, it can also be a whole sentence.
    Word(String),
    /// A key, a value, an id, a message, a cursor, or a snapshot.
    Bytes(Vec<u8>),
    /// The answer to a message, and whether the host should start another round at once.
    Answer(Vec<u8>, bool),
    /// Several values, such as the fields of an update.
    List(Vec<Value>),
    /// The number of a new host, stream or reader.
    Object(usize),
}

impl Value {
    /// Returns the elements of a list, or an empty slice for any other value.
    pub fn list(&self) -> &[Value] {
        match self {
            Value::List(values) => values,
            _ => &[],
        }
    }
}

impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Value::None => f.write_str("none"),
            Value::Flag(flag) => write!(f, "{flag}"),
            Value::Number(number) => write!(f, "{number}"),
            Value::Signed(number) => write!(f, "{number}"),
            Value::Word(word) => f.write_str(word),
            Value::Bytes(bytes) | Value::Answer(bytes, false) => write!(f, "x{}", digits(bytes)),
            Value::Answer(bytes, true) => write!(f, "x{} again", digits(bytes)),
            Value::List(values) => {
                write!(f, "[{}]", Vec::from_iter(values.iter().map(Value::to_string)).join(","))
            }
            Value::Object(number) => write!(f, "@{number}"),
        }
    }
}

impl From<()> for Value {
    fn from((): ()) -> Self {
        Value::None
    }
}

impl From<bool> for Value {
    fn from(flag: bool) -> Self {
        Value::Flag(flag)
    }
}

impl From<u64> for Value {
    fn from(number: u64) -> Self {
        Value::Number(number)
    }
}

impl From<usize> for Value {
    fn from(number: usize) -> Self {
        Value::Number(number as u64)
    }
}

impl From<&str> for Value {
    fn from(word: &str) -> Self {
        Value::Word(word.to_owned())
    }
}

impl From<&[u8]> for Value {
    fn from(bytes: &[u8]) -> Self {
        Value::Bytes(bytes.to_vec())
    }
}

impl From<Vec<u8>> for Value {
    fn from(bytes: Vec<u8>) -> Self {
        Value::Bytes(bytes)
    }
}

impl<T: Into<Value>> From<Option<T>> for Value {
    fn from(value: Option<T>) -> Self {
        value.map_or(Value::None, Into::into)
    }
}

impl FromIterator<Value> for Value {
    fn from_iter<I: IntoIterator<Item = Value>>(values: I) -> Self {
        Value::List(values.into_iter().collect())
    }
}
