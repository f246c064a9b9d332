//! Runs the short commands as a user does, against real nodes.

mod cost;
mod doctor;
mod documents;
mod imports;
mod inspect;
mod keys;
mod members;
mod messages;
mod pipes;
mod storage;
#[cfg(unix)]
mod terminal;
mod totals;
mod watch;
