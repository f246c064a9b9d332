//! The file of a data directory to which this process appends.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use plasmid_core::View;
use plasmid_core::persist::{self, SharedPosition};
use plasmid_core::wire::ShortId;

use crate::error::Error;
use crate::lock::Lock;
use crate::store::data_dir::place::{Directory, KEYS, NEW, has_keys};
use crate::store::data_dir::space::{Space, may_stay};
use crate::store::keys_file;
use crate::sys::file_system::{OpenFile, with_suffix};
use crate::sys::files;

/// The limits that an append keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Limits {
    /// The size of the file, and the *reserve*: the room on the volume for one new file.
    All,
    /// Only the reserve, because the file cannot be replaced. Files with this many bytes are about
    /// to go.
    Reserve(u64),
    /// None, because the file is unfinished.
    None,
}

#[derive(Debug)]
pub(super) struct OwnFile {
    place: Arc<Directory>,
    file: Arc<dyn OpenFile>,
    path: PathBuf,
    /// The file has all changes up to here. `None` if it takes no more, and must be replaced.
    position: Option<SharedPosition>,
    /// The last add or clear of this process among those changes.
    last_write: Option<(ShortId, u64)>,
    space: Space,
    is_synced: bool,
    /// The length of the header and of the keys with which the file starts.
    start_len: u64,
}

impl OwnFile {
    /// Creates an unfinished file with all shared keys of `host`, and waits until they are on the
    /// disk. It is to take the place of files with `replaced` bytes. Other processes do not read it
    /// before [`finish`](OwnFile::finish).
    pub(super) fn create(
        place: &Arc<Directory>,
        host: &Lock,
        replaced: u64,
    ) -> Result<OwnFile, Error> {
        let failed = |error| place.error("write to", &error);
        let (position, view) =
            host.write(|host| (SharedPosition::now(host), persist::stored_view(host)))?;
        let keys = persist::all_shared_len(&view);
        if !place.free_bytes().checked_sub(keys).is_some_and(|it| may_stay(keys, it, replaced)) {
            return Err(place.full());
        }
        if !place.exists() {
            place.fs.create_dir_all(&place.path).map_err(failed)?;
        }
        let (file, path) = place.create_and_claim(NEW)?;
        let mut new = OwnFile {
            place: place.clone(),
            file: file.into(),
            path,
            position: Some(position),
            last_write: None,
            space: Space::new(keys),
            is_synced: true,
            start_len: 0,
        };
        if place.list_with(&[KEYS])?.is_empty() {
            new.file.sync_names_above(&place.path).map_err(failed)?;
        }
        new.fill(&view).map_err(failed)?;
        Ok(new)
    }

    fn fill(&mut self, view: &View) -> io::Result<()> {
        self.write(&keys_file::header())?;
        self.write(&keys_file::frame(&[]))?;
        for records in persist::all_shared(view) {
            self.write(&keys_file::frame(&records))?;
        }
        self.write(&keys_file::frame(&[]))?;
        self.start_len = self.space.len;
        self.file.sync()
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.file.append(bytes)?;
        self.space.len += bytes.len() as u64;
        Ok(())
    }

    /// Lets other processes read the file. Returns the file, whose name the caller must sync.
    pub(super) fn finish(&mut self, replaced: u64) -> Result<Arc<dyn OpenFile>, Error> {
        // Other processes can have taken the same room.
        if !may_stay(self.space.len, self.place.free_bytes(), replaced) {
            return Err(self.place.full());
        }
        let path = with_suffix(&self.path.with_extension(""), KEYS);
        let renamed = self.place.fs.rename_patiently(&self.path, &path);
        renamed.map_err(|error| self.place.error("write to", &error))?;
        self.path = path;
        Ok(self.file.clone())
    }

    /// Writes the shared keys that have changed, without waiting for the disk. Returns `false` if
    /// they need a new file.
    pub(super) fn append(&mut self, limits: Limits, host: &Lock) -> Result<bool, Error> {
        let Some(mut position) = self.position else { return Ok(false) };
        let mut last_write = None;
        let (records, keys) = host.write(|host| {
            last_write = persist::last_total_write(host);
            (persist::shared_since(host, &mut position), persist::all_shared_len(host.view()))
        })?;
        let Some(records) = records else { return Ok(false) };
        let frame = if records.is_empty() { records } else { keys_file::frame(&records) };
        let mut after = self.space.after(frame.len() as u64, keys);
        if !frame.is_empty() {
            if limits == Limits::All && after.is_overdue() {
                return Ok(false);
            }
            let before = self.position.take();
            self.is_synced = false;
            if let Err(error) = self.write_frame(&frame, &mut after, limits) {
                let error = self.place.error("write to", &error);
                // No reader has taken the incomplete frame, so the file can go on without it.
                if error.is_shortage() && self.file.set_len(self.space.len).is_ok() {
                    self.position = before;
                }
                return Err(error);
            }
        }
        self.position = Some(position);
        self.last_write = last_write;
        self.space = after;
        Ok(true)
    }

    fn write_frame(&self, frame: &[u8], after: &mut Space, limits: Limits) -> io::Result<()> {
        let place = &self.place;
        let freed = match limits {
            Limits::All if after.needs_look() => 0,
            Limits::Reserve(freed) if !place.list().is_ok_and(|it| after.overdraw(it.len())) => {
                freed
            }
            _ => return self.file.append(frame),
        };
        let mut fits = |free: u64| match after.look(free.saturating_add(freed), &self.space) {
            true => Ok(()),
            false => Err(files::disk_full()),
        };
        fits(place.free_bytes().checked_sub(frame.len() as u64).ok_or_else(files::disk_full)?)?;
        // Other processes can have seen the same room. So the frame takes its room before a second
        // check of the free space. Only then does its last byte make it valid.
        let (most, last) = frame.split_at(frame.len() - 1);
        self.file.append(most)?;
        fits(place.free_bytes())?;
        self.file.append(last)
    }

    /// Returns the file if it needs a sync, which the caller then owes.
    pub(super) fn take_unsynced(&mut self) -> Option<Arc<dyn OpenFile>> {
        let was_synced = std::mem::replace(&mut self.is_synced, true);
        if was_synced { None } else { Some(self.file.clone()) }
    }

    /// Whether changes follow the keys with which the file starts.
    pub(super) const fn has_appends(&self) -> bool {
        self.space.len > self.start_len
    }

    /// Ends all appends to this file.
    pub(super) const fn give_up(&mut self) {
        self.position = None;
    }

    /// The path of the file, unless somebody has deleted it or put another file there.
    pub(super) fn path(&self) -> Option<&Path> {
        self.file.is_at(&*self.place.fs, &self.path).then_some(&self.path)
    }

    /// Records that the file has been renamed.
    pub(super) fn set_path(&mut self, path: &Path) {
        self.path = path.into();
    }

    /// Whether the file is as this process has left it.
    pub(super) fn is_untouched(&self) -> bool {
        self.path().is_some() && self.file.stat().is_ok_and(|file| file.len == self.space.len)
    }

    pub(super) const fn last_write(&self) -> Option<(ShortId, u64)> {
        self.last_write
    }

    pub(super) const fn space(&mut self) -> &mut Space {
        &mut self.space
    }
}

impl Drop for OwnFile {
    fn drop(&mut self) {
        if !has_keys(&self.path) {
            let _ = self.place.fs.remove(&self.path);
        }
    }
}
