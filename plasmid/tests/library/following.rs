//! Tests of read-only exchanges, publishers and followers.

mod helpers;
mod limits;
mod publishing;
mod random;
mod read_only;
