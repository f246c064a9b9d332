//! The types and values of options.

use std::path::{Path, PathBuf};

use plasmid_core::Secret;

/// The type of an option. Each names the variant of [`OptionValue`] that it takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OptionType {
    /// [`Flag`](OptionValue::Flag), or the number 0 or 1.
    Flag,
    /// [`Number`](OptionValue::Number). It counts milliseconds if the name ends in `_ms`.
    Number,
    /// One of these words as [`Text`](OptionValue::Text), or its index as a number.
    Choice(&'static [&'static str]),
    /// [`Text`](OptionValue::Text).
    Text,
    /// [`Bytes`](OptionValue::Bytes), or text.
    Bytes,
    /// [`Path`](OptionValue::Path), or text.
    Path,
    /// [`List`](OptionValue::List).
    List,
    /// [`Secrets`](OptionValue::Secrets).
    Secrets,
}

/// The value of an option. See [`OptionType`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum OptionValue {
    /// On or off.
    Flag(bool),
    /// A count, a size in bytes, or a time in milliseconds.
    Number(u64),
    /// An address, or the word of a choice.
    Text(String),
    /// A name that can have any bytes.
    Bytes(Vec<u8>),
    /// The path of a file or a directory.
    Path(PathBuf),
    /// Several texts.
    List(Vec<String>),
    /// Several secrets.
    Secrets(Vec<Secret>),
}

macro_rules! convert {
    ($($from:ty => $variant:ident),* $(,)?) => {$(
        impl From<$from> for OptionValue {
            fn from(value: $from) -> Self {
                OptionValue::$variant(value.into())
            }
        }
    )*};
}

convert! {
    bool => Flag, u64 => Number, &str => Text, String => Text, &[u8] => Bytes, Vec<u8> => Bytes,
    &Path => Path, PathBuf => Path, Vec<String> => List, Vec<Secret> => Secrets,
}
