//! An append-only file, as the lower bound for a store's cost. It has no checksums, so it does not
//! detect corruption.

use std::fs::{File, OpenOptions};
use std::io::{Read as _, Write as _};
use std::path::Path;

use crate::stores::{Entry, Grouped, Options, Outcome, Store};

pub(crate) struct BareFile {
    file: File,
    is_relaxed: bool,
}

impl Store for BareFile {
    const NAME: &'static str = "file";
    type Shared = Grouped<BareFile>;

    fn open(directory: &Path, options: Options) -> Outcome<Self> {
        let path = directory.join("entries");
        let file = OpenOptions::new().create(true).read(true).append(true).open(path)?;
        Ok(BareFile { file, is_relaxed: options == Options::Relaxed })
    }

    /// Appends `entries`. Replaced entries are never removed.
    fn put(&mut self, entries: &[Entry], _: &[u64]) -> Outcome<()> {
        let mut all = Vec::new();
        for (version, bytes) in entries {
            all.extend_from_slice(&version.to_le_bytes());
            all.extend_from_slice(&u32::try_from(bytes.len())?.to_le_bytes());
            all.extend_from_slice(bytes);
        }
        self.file.write_all(&all)?;
        if self.is_relaxed { Ok(()) } else { self.sync() }
    }

    fn sync(&mut self) -> Outcome<()> {
        Ok(self.file.sync_data()?)
    }

    fn read(&mut self) -> Outcome<Vec<Entry>> {
        let mut bytes = Vec::new();
        self.file.read_to_end(&mut bytes)?;
        let (mut all, mut rest) = (Vec::new(), &*bytes);
        while let Some((version, after)) = rest.split_first_chunk() {
            let (len, after) = after.split_first_chunk().ok_or("truncated length")?;
            let len = u32::from_le_bytes(*len) as usize;
            let (entry, after) = after.split_at_checked(len).ok_or("truncated entry")?;
            all.push((u64::from_le_bytes(*version), entry.to_vec()));
            rest = after;
        }
        Ok(all)
    }

    fn close(self) -> Outcome<()> {
        Ok(self.file.sync_all()?)
    }

    fn share(self) -> Grouped<BareFile> {
        Grouped::new(self)
    }
}
