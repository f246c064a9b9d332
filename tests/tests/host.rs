//! Tests single features of a host that transcripts cannot express.

mod cards;
mod expired;
mod feed;
mod flow;
mod lifetimes;
mod messages;
mod node_time;
mod rename;
mod rounds;
mod scope;
mod sealed;
mod totals;
mod ttl_limit;
mod untimed;
mod views;
mod write_order;
