//! Converts the library's errors to their names in recordings and transcripts.

use plasmid::core::Error as Refusal;
use plasmid::{Error, FileError};

use super::Failure;

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        match error {
            Error::Host(refusal) => refusal.into(),
            Error::File { error: FileError::InUse, .. } => refused("in_use"),
            Error::File { error: FileError::Foreign, .. } => refused("foreign"),
            Error::File { error: FileError::Io { .. }, .. } => Failure::Fault(error.to_string()),
            Error::File { .. } => refused("malformed"),
            other => Failure::Fault(other.to_string()),
        }
    }
}

impl From<Refusal> for Failure {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Malformed(_) => refused("malformed"),
            Refusal::Foreign => refused("foreign"),
            Refusal::Unsealed => refused("unsealed"),
            Refusal::UnknownSecret => refused("unknown_secret"),
            Refusal::Limit { limit, .. } => refused(&format!("limit {}", limit.name())),
            Refusal::BudgetTooSmall { needed } => refused(&format!("budget {needed}")),
            Refusal::Overflow => refused("limit total"),
            Refusal::Conflict => refused("conflict"),
            Refusal::Left => refused("left"),
            Refusal::UnknownParticipant => refused("unknown_participant"),
            Refusal::OwnParticipant => refused("own_participant"),
            other => Failure::Fault(other.to_string()),
        }
    }
}

fn refused(reason: &str) -> Failure {
    Failure::Refused(reason.to_owned())
}
