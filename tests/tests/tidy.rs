//! Checks the files of the repository: the source code and the documents.

mod builds;
mod code;
mod docs;
mod excuses;
pub(crate) mod files;
mod imports;
mod platforms;
mod reports;
mod tables;
mod versions;
