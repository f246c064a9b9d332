//! A folder in memory. When the power fails, it loses what was not synced: bytes of files, and the
//! names of files.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};

use fastrand::Rng;
use plasmid_tests::contents::Contents;

/// The folder.
#[derive(Debug, Default)]
pub(crate) struct Folder {
    files: BTreeMap<u64, Contents>,
    names: BTreeMap<OsString, u64>,
    /// The names that certainly survive a power cut.
    durable: BTreeMap<OsString, u64>,
    /// The changes of names since the last sync.
    unsynced: Vec<Naming>,
    /// The number of the last file.
    last: u64,
}

/// A change of names that happens in one step.
#[derive(Clone, Debug)]
struct Naming {
    /// A name that is removed.
    old: Option<OsString>,
    /// A name that is added, and the number of its file.
    new: Option<(OsString, u64)>,
}

impl Naming {
    fn apply(self, names: &mut BTreeMap<OsString, u64>) {
        if let Some(old) = self.old {
            names.remove(&old);
        }
        names.extend(self.new);
    }
}

impl Folder {
    pub(crate) fn find(&self, name: &OsStr) -> Option<u64> {
        self.names.get(name).copied()
    }

    pub(crate) fn file(&mut self, number: u64) -> Option<&mut Contents> {
        self.files.get_mut(&number)
    }

    /// Make a file. Returns its number.
    pub(crate) fn create(&mut self, name: &OsStr) -> u64 {
        self.last += 1;
        self.files.insert(self.last, Contents::default());
        self.name(Naming { old: None, new: Some((name.to_owned(), self.last)) });
        self.last
    }

    /// Rename a file. If another file has the new name, it is replaced. `None`: there is no such
    /// file.
    pub(crate) fn rename(&mut self, old: &OsStr, new: &OsStr) -> Option<()> {
        let file = self.find(old)?;
        self.name(Naming { old: Some(old.to_owned()), new: Some((new.to_owned(), file)) });
        Some(())
    }

    fn name(&mut self, naming: Naming) {
        naming.clone().apply(&mut self.names);
        self.unsynced.push(naming);
    }

    /// Make all names durable.
    pub(crate) fn sync(&mut self) {
        self.durable.clone_from(&self.names);
        self.unsynced.clear();
    }

    /// The power fails. Returns whether anything was lost.
    pub(crate) fn cut_power(&mut self, rng: &mut Rng) -> bool {
        let before = self.seen();
        let survives = *rng.choice(&[0.0, 0.5, 1.0]).expect("a choice");
        for naming in std::mem::take(&mut self.unsynced) {
            if rng.f64() < survives {
                naming.apply(&mut self.durable);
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
        self.seen() != before
    }

    /// The names and the contents of all files.
    fn seen(&self) -> BTreeMap<OsString, Vec<u8>> {
        let held = |number: &u64| self.files.get(number).map_or(&[][..], Contents::now).to_vec();
        self.names.iter().map(|(name, number)| (name.clone(), held(number))).collect()
    }
}
