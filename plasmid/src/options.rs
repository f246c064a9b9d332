//! The options of hosts, nodes and gossipers by name. `table.rs` defines each of them once, for all
//! bindings, the environment, the command and the docs.

mod environment;
pub(crate) mod info;
pub(crate) mod settings;
mod table;
#[cfg(test)]
mod tests;
mod text;
pub(crate) mod value;
pub(crate) mod values;
