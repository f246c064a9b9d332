//! The output of the writer process, from which a test learns which changes were acknowledged
//! before the kill.

use std::fmt::{self, Display, Write as _};
use std::str::FromStr;

use crate::words;

/// One line of the writer's output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Line {
    /// The file is open. The process does not write until it receives the command `go`.
    Open(Opened),
    /// The file could not be opened.
    Refused(String),
    /// A write has returned. Unless the host is relaxed, its change must survive a crash.
    Acknowledged {
        /// The number of the thread.
        thread: u64,
        /// The version that the call has returned.
        version: u64,
        /// Whether the call changed anything. If not, `version` belongs to an earlier change.
        is_change: bool,
    },
    /// All changes up to that version are on the disk, even if the host is relaxed.
    Stored(u64),
    /// The answer to a message. It is empty if there is none.
    Answer(Vec<u8>),
    /// The host was closed.
    Closed,
    /// An unexpected error.
    Failed(String),
}

/// The state of the writer's own map, as recovered from the file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opened {
    /// The generation.
    pub generation: u64,
    /// The version of the last change.
    pub max_version: u64,
    /// The [`fingerprint`](crate::dump::Copy::fingerprint) of the map.
    pub fingerprint: u64,
}

impl Display for Line {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Line::Open(Opened { generation, max_version, fingerprint }) => {
                write!(f, "open {generation} {max_version} {fingerprint}")
            }
            Line::Refused(text) => write!(f, "refused {text}"),
            Line::Acknowledged { thread, version, is_change } => {
                write!(f, "acknowledged {thread} {version} {}", u8::from(*is_change))
            }
            Line::Stored(version) => write!(f, "stored {version}"),
            Line::Answer(message) => write!(f, "answer {}", digits(message)),
            Line::Closed => f.write_str("closed"),
            Line::Failed(text) => write!(f, "failed {text}"),
        }
    }
}

impl FromStr for Line {
    type Err = String;

    fn from_str(line: &str) -> Result<Self, String> {
        let (verb, rest) = line.split_once(' ').unwrap_or((line, ""));
        let fault = || format!("invalid output line: {line}");
        let numbers = || -> Result<Vec<u64>, String> {
            rest.split(' ').map(|word| word.parse().map_err(|_| fault())).collect()
        };
        Ok(match verb {
            "open" => match numbers()?[..] {
                [generation, max_version, fingerprint] => {
                    Line::Open(Opened { generation, max_version, fingerprint })
                }
                _ => return Err(fault()),
            },
            "acknowledged" => match numbers()?[..] {
                [thread, version, is_change] => {
                    Line::Acknowledged { thread, version, is_change: is_change > 0 }
                }
                _ => return Err(fault()),
            },
            "stored" => Line::Stored(rest.parse().map_err(|_| fault())?),
            "answer" => Line::Answer(words::hex(rest)?),
            "closed" => Line::Closed,
            "refused" => Line::Refused(rest.to_owned()),
            "failed" => Line::Failed(rest.to_owned()),
            _ => return Err(fault()),
        })
    }
}

/// Formats bytes as hex digits.
pub fn digits(bytes: &[u8]) -> String {
    bytes.iter().fold(String::with_capacity(2 * bytes.len()), |mut out, byte| {
        let _ = write!(out, "{byte:02x}");
        out
    })
}
