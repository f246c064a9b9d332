//! The members in Rust for `delivery.py` and `places.py`.

mod client;
mod clock;
pub(crate) mod member;
mod node;
mod redis;
mod setup;
mod streams;
mod tcp;
