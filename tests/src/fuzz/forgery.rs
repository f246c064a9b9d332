//! A forged message, in parts that a search can remove one by one.

use std::collections::BTreeMap;

use crate::craft::Craft;

/// The header and the sections of a message.
#[derive(Clone)]
pub struct Forgery {
    head: Craft,
    /// The parts of each body, by tag.
    sections: BTreeMap<u64, Vec<Vec<u8>>>,
}

impl Forgery {
    /// Starts a message without sections.
    pub fn new(head: Craft) -> Forgery {
        Forgery { head, sections: BTreeMap::new() }
    }

    /// Appends a part to the body of a section.
    pub fn add(&mut self, tag: u64, part: Vec<u8>) {
        self.sections.entry(tag).or_default().push(part);
    }

    /// Encodes the message.
    pub fn bytes(&self) -> Vec<u8> {
        let add =
            |all: Craft, (tag, parts): (&u64, &Vec<Vec<u8>>)| all.section(*tag, &parts.concat());
        self.sections.iter().fold(self.head.clone(), add).finish()
    }

    /// Returns the variants of this message that lack one part. Some of them are malformed.
    pub fn smaller(&self) -> Vec<Forgery> {
        let mut all = Vec::new();
        for (tag, parts) in &self.sections {
            for part in 0..parts.len() {
                let mut less = self.clone();
                less.sections.entry(*tag).or_default().remove(part);
                less.sections.retain(|_, parts| !parts.is_empty());
                all.push(less);
            }
        }
        all
    }
}
