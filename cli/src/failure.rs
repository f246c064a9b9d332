//! The ways in which a command can fail, and their exit codes.

use std::fmt::Display;
use std::io::{self, ErrorKind};

/// The exit code of a failed command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Code {
    /// The reader of the output has gone, as after `| head`. That is no error.
    ClosedPipe = 0,
    /// The key or the member does not exist, or a check has found a problem.
    No = 1,
    /// An argument, a variable or a file is invalid or unusable.
    Usage = 2,
    NoCluster = 3,
    NotConfirmed = 4,
}

/// A failure, with the message for the user.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) code: Code,
    pub(crate) message: String,
}

pub(crate) type Result<T = ()> = std::result::Result<T, Failure>;

impl Failure {
    pub(crate) fn new(code: Code, message: impl Display) -> Self {
        Failure { code, message: message.to_string() }
    }

    pub(crate) fn usage(message: impl Display) -> Self {
        Failure::new(Code::Usage, message)
    }

    /// The failure for an error of standard output.
    pub(crate) fn output(error: io::Error) -> Self {
        let code =
            if error.kind() == ErrorKind::BrokenPipe { Code::ClosedPipe } else { Code::Usage };
        Failure::new(code, format!("cannot write the output: {error}"))
    }

    pub(crate) fn signals(error: io::Error) -> Self {
        Failure::usage(format!("cannot catch signals: {error}"))
    }

    /// Appends an indented line for each detail.
    pub(crate) fn with_details(mut self, details: impl IntoIterator<Item = String>) -> Self {
        self.message.extend(details.into_iter().map(|detail| format!("\n  {detail}")));
        self
    }
}

impl From<plasmid::Error> for Failure {
    fn from(error: plasmid::Error) -> Self {
        Failure::usage(error)
    }
}

impl From<plasmid::InvalidOption> for Failure {
    fn from(error: plasmid::InvalidOption) -> Self {
        Failure::usage(error)
    }
}
