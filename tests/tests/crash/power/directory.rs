//! An in-memory directory that loses unsynced file contents and directory entries at a power cut.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};

use fastrand::Rng;
use plasmid_tests::contents::Contents;

/// A flat directory. Files are identified by number.
#[derive(Debug, Default)]
pub(crate) struct Directory {
    files: BTreeMap<u64, Contents>,
    names: BTreeMap<OsString, u64>,
    /// The names that certainly survive a power cut.
    durable: BTreeMap<OsString, u64>,
    /// The changes of directory entries since the last sync.
    unsynced: Vec<NameChange>,
    /// The number of the most recently created file.
    last: u64,
}

/// An atomic change of directory entries: a creation, a rename or a removal.
#[derive(Clone, Debug)]
struct NameChange {
    /// A name that is removed.
    old: Option<OsString>,
    /// A name that is added, and the number of its file.
    new: Option<(OsString, u64)>,
}

impl NameChange {
    fn apply(self, names: &mut BTreeMap<OsString, u64>) {
        if let Some(old) = self.old {
            names.remove(&old);
        }
        names.extend(self.new);
    }
}

impl Directory {
    pub(crate) fn find(&self, name: &OsStr) -> Option<u64> {
        self.names.get(name).copied()
    }

    pub(crate) fn file(&mut self, number: u64) -> Option<&mut Contents> {
        self.files.get_mut(&number)
    }

    /// Creates an empty file, and returns its number.
    pub(crate) fn create(&mut self, name: &OsStr) -> u64 {
        self.last += 1;
        self.files.insert(self.last, Contents::default());
        self.change_name(NameChange { old: None, new: Some((name.to_owned(), self.last)) });
        self.last
    }

    /// Renames a file, replacing any file called `new`. Returns `None` if `old` does not exist.
    pub(crate) fn rename(&mut self, old: &OsStr, new: &OsStr) -> Option<()> {
        let file = self.find(old)?;
        self.change_name(NameChange {
            old: Some(old.to_owned()),
            new: Some((new.to_owned(), file)),
        });
        Some(())
    }

    /// Removes a name. Returns `None` if it does not exist.
    pub(crate) fn remove(&mut self, name: &OsStr) -> Option<()> {
        self.find(name)?;
        self.change_name(NameChange { old: Some(name.to_owned()), new: None });
        Some(())
    }

    fn change_name(&mut self, change: NameChange) {
        change.clone().apply(&mut self.names);
        self.unsynced.push(change);
    }

    /// Makes all directory entries durable, like an fsync of the directory.
    pub(crate) fn sync(&mut self) {
        self.durable.clone_from(&self.names);
        self.unsynced.clear();
    }

    /// Discards a random part of the unsynced changes. Returns whether anything was lost.
    pub(crate) fn cut_power(&mut self, rng: &mut Rng) -> bool {
        let before = self.contents();
        let survives = *rng.choice(&[0.0, 0.5, 1.0]).expect("a choice");
        for change in std::mem::take(&mut self.unsynced) {
            if rng.f64() < survives {
                change.apply(&mut self.durable);
            }
        }
        self.names.clone_from(&self.durable);
        let all: Vec<Vec<u8>> = self.files.values().map(|file| file.after_cut().to_vec()).collect();
        let names = &self.names;
        self.files.retain(|number, _| names.values().any(|named| named == number));
        for file in self.files.values_mut() {
            let stale = rng.choice(&all).map_or(&[][..], |stale| stale);
            file.lose(rng, stale);
        }
        self.contents() != before
    }

    /// Returns the names and contents of all files.
    fn contents(&self) -> BTreeMap<OsString, Vec<u8>> {
        let held = |number: &u64| self.files.get(number).map_or(&[][..], Contents::now).to_vec();
        self.names.iter().map(|(name, number)| (name.clone(), held(number))).collect()
    }
}
