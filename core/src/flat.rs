//! A map and a set in sorted vectors, like `flat_map` and `flat_set` of C++.
//!
//! Each type of B-tree compiles to about 20 KB, and these types to a small part of that. They have
//! the same order and the same methods. But a change moves all later items, so they are for lists
//! of peers, and the like. Whatever grows with the number of keys belongs in a B-tree. Note that
//! a short id can name a shared key, too. Box the values of a map that can have thousands.

#![expect(missing_docs, reason = "each method does what that of `BTreeMap` or `BTreeSet` does")]

mod map;
mod set;
#[cfg(test)]
mod tests;

pub use map::FlatMap;
pub use set::FlatSet;
