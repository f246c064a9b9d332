//! Checks the files of the repository: the source code and the documents.

mod code;
mod docs;
mod files;
mod platforms;
mod tables;
