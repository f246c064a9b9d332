//! The locks by which the processes of a directory take turns in the slots of totals.
//!
//! A process locks the empty file of a slot before it reads the directory. So it gets all adds of
//! that slot. It creates such a file only if it has found no free one, and holds totals.
//! If the directory may lack some adds of a slot, the file of that slot is deleted.

use std::fs::{self, OpenOptions};
use std::path::PathBuf;

use plasmid_core::internal::sort;
use plasmid_core::wire::cluster_hash;

use crate::lock::Lock;
use crate::store::data_dir::place::{Place, SLOT};
use crate::store::held_file::HeldFile;
use crate::store::paths::with_suffix;
use crate::sys::files;

/// A locked slot. Without one, a process still counts, but in shares of its own.
#[derive(Debug)]
pub(super) struct Slot {
    file: HeldFile,
    path: PathBuf,
}

impl Slot {
    /// Locks the first free slot.
    pub(super) fn reserve(place: &Place) -> Option<Slot> {
        let mut paths = place.list_with(&[SLOT]).ok()?;
        sort::ascending(&mut paths);
        paths.into_iter().find_map(|path| {
            Slot::lock(HeldFile::new(OpenOptions::new().append(true).open(&path).ok()?), path)
        })
    }

    /// Gives `host` a new slot, if it holds totals.
    pub(super) fn create(place: &Place, host: &Lock) -> Option<Slot> {
        host.read(|host| host.room_of_totals().iter().any(|it| it.used > 0)).ok()?.then_some(())?;
        let (path, mut options) = (with_suffix(&place.new_name().ok()?, SLOT), OpenOptions::new());
        files::make_private(options.append(true).create_new(true));
        let file = HeldFile::new(options.open(&path).ok()?);
        let _ = fs::metadata(&place.path).and_then(|it| files::copy_owner(&it, &file));
        // A file system without locks must not get a further file each second.
        let slot = Slot::lock(file, path.clone()).and_then(|slot| slot.give_to(host));
        slot.or_else(|| fs::remove_file(path).ok().and(None))
    }

    fn lock(file: HeldFile, path: PathBuf) -> Option<Slot> {
        file.try_lock().ok().map(|()| Slot { file, path })
    }

    /// Lets `host` continue this slot, unless another process has retired it meanwhile.
    ///
    /// A copied or restored file is another slot, because its directory can lack adds. So can the
    /// original after a power cut, and a cloned disk can run on many machines.
    pub(super) fn give_to(self, host: &Lock) -> Option<Slot> {
        let it = self.file.metadata().ok().filter(|_| self.file.is_at(&self.path))?;
        let facts =
            (self.path.file_name(), files::origin(&it), files::changed_ns(&it), files::boot_id());
        host.write(|host| host.set_slot(cluster_hash(format!("{facts:?}").as_bytes()))).ok()?;
        Some(self)
    }

    /// Keeps later processes from continuing this slot.
    pub(super) fn retire(&self) {
        let _ = fs::remove_file(&self.path);
    }

    pub(super) fn retire_all(place: &Place) {
        place.list_with(&[SLOT]).iter().flatten().for_each(|path| drop(fs::remove_file(path)));
    }
}
