//! The file of a data directory to which this process appends.

use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use plasmid_core::View;
use plasmid_core::persist::{self, SharedPosition};

use crate::error::Error;
use crate::lock::Lock;
use crate::store::data_dir::place::{KEYS, NEW, Place, has_keys};
use crate::store::data_dir::space::{Space, may_stay};
use crate::store::held_file::HeldFile;
use crate::store::keys_file;
use crate::store::paths::with_suffix;
use crate::sys::files;

/// The limits that an append keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Limits {
    /// The size of the file, and the reserve of the volume.
    All,
    /// Only the reserve, because the file cannot be replaced. Files with this many bytes are about
    /// to go.
    Reserve(u64),
    /// None, because the file is unfinished.
    None,
}

#[derive(Debug)]
pub(super) struct OwnFile {
    file: Arc<HeldFile>,
    path: PathBuf,
    /// The file has all changes up to here. `None` if it takes no more, and must be replaced.
    position: Option<SharedPosition>,
    space: Space,
    is_synced: bool,
}

impl OwnFile {
    /// Creates an unfinished file with all shared keys of `host`, and waits until they are on the
    /// disk. It is to take the place of files with `replaced` bytes. Other processes do not read it
    /// before [`finish`](OwnFile::finish).
    pub(super) fn create(place: &Place, host: &Lock, replaced: u64) -> Result<OwnFile, Error> {
        let (position, view) =
            host.write(|host| (SharedPosition::now(host), host.view().clone()))?;
        let keys = persist::all_shared_len(&view);
        if !place.free_bytes().checked_sub(keys).is_some_and(|it| may_stay(keys, it, replaced)) {
            return Err(place.full());
        }
        let (file, path) = create_and_claim(place)?;
        let (file, position, space) = (file.into(), Some(position), Space::new(keys));
        let mut new = OwnFile { file, path, position, space, is_synced: true };
        new.fill(&place.path, &view).map_err(|error| place.error("write to", &error))?;
        Ok(new)
    }

    fn fill(&mut self, directory: &Path, view: &View) -> io::Result<()> {
        // Root may run only once, or become the directory's user later, as a server does.
        files::copy_owner(&fs::metadata(directory)?, &self.file)?;
        self.write(&keys_file::header())?;
        for records in [Vec::new()].into_iter().chain(persist::all_shared(view)).chain([Vec::new()])
        {
            self.write(&keys_file::frame(&records))?;
        }
        files::sync(&self.file)
    }

    fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        (&**self.file).write_all(bytes)?;
        self.space.len += bytes.len() as u64;
        Ok(())
    }

    /// Lets other processes read the file. Returns the file, whose name the caller must sync.
    pub(super) fn finish(&mut self, place: &Place, replaced: u64) -> Result<Arc<HeldFile>, Error> {
        // Other processes can have taken the same room.
        if !may_stay(self.space.len, place.free_bytes(), replaced) {
            return Err(place.full());
        }
        let path = with_suffix(&self.path.with_extension(""), KEYS);
        files::replace(&self.path, &path, &mut None).map_err(|it| place.error("write to", &it))?;
        self.path = path;
        Ok(self.file.clone())
    }

    /// Writes the shared keys that have changed, without waiting for the disk. Returns `false` if
    /// they need a new file.
    pub(super) fn append(
        &mut self,
        limits: Limits,
        place: &Place,
        host: &Lock,
    ) -> Result<bool, Error> {
        let Some(mut position) = self.position else { return Ok(false) };
        let (records, keys) = host.write(|host| {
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
            if let Err(error) = self.write_frame(&frame, &mut after, limits, place) {
                let error = place.error("write to", &error);
                // No reader has taken the incomplete frame, so the file can go on without it.
                let is_undone = error.is_shortage() && self.file.set_len(self.space.len).is_ok();
                self.position = before.filter(|_| is_undone);
                return Err(error);
            }
        }
        (self.position, self.space) = (Some(position), after);
        Ok(true)
    }

    fn write_frame(
        &self,
        frame: &[u8],
        after: &mut Space,
        limits: Limits,
        place: &Place,
    ) -> io::Result<()> {
        let mut file = &**self.file;
        let freed = match limits {
            Limits::All if after.needs_look() => 0,
            Limits::Reserve(freed) if !place.list().is_ok_and(|it| after.overdraw(it.len())) => {
                freed
            }
            _ => return file.write_all(frame),
        };
        let mut fits = |free: u64| match after.look(free.saturating_add(freed), &self.space) {
            true => Ok(()),
            false => Err(files::disk_full()),
        };
        fits(place.free_bytes().checked_sub(frame.len() as u64).ok_or_else(files::disk_full)?)?;
        // Other processes can have seen the same room. So the frame takes its room before a second
        // look, and becomes valid after that.
        let (most, last) = frame.split_at(frame.len() - 1);
        file.write_all(most)?;
        fits(place.free_bytes())?;
        file.write_all(last)
    }

    /// Returns the file if it needs a sync, which the caller then owes.
    pub(super) fn take_unsynced(&mut self) -> Option<Arc<HeldFile>> {
        (!std::mem::replace(&mut self.is_synced, true)).then(|| self.file.clone())
    }

    /// Ends all appends to this file.
    pub(super) const fn give_up(&mut self) {
        self.position = None;
    }

    /// The path of the file, unless somebody has deleted it or put another file there.
    pub(super) fn path(&self) -> Option<&Path> {
        self.file.is_at(&self.path).then_some(&self.path)
    }

    /// Records that the file has been renamed.
    pub(super) fn set_path(&mut self, path: &Path) {
        self.path = path.into();
    }

    /// Whether the file is as this process has left it.
    pub(super) fn is_untouched(&self) -> bool {
        self.path().is_some() && self.file.metadata().is_ok_and(|file| file.len() == self.space.len)
    }

    pub(super) const fn space(&mut self) -> &mut Space {
        &mut self.space
    }
}

impl Drop for OwnFile {
    fn drop(&mut self) {
        if !has_keys(&self.path) {
            let _ = fs::remove_file(&self.path);
        }
    }
}

/// Creates an empty file, and locks it.
fn create_and_claim(place: &Place) -> Result<(HeldFile, PathBuf), Error> {
    let failed = |error| place.error("write to", &error);
    let mut options = OpenOptions::new();
    files::make_private(options.append(true).create_new(true));
    if !place.path.exists() {
        fs::create_dir_all(&place.path).map_err(failed)?;
    }
    // Another process can take the file for an orphan in the moment before it is locked.
    let is_race =
        |error: &io::Error| matches!(error.kind(), ErrorKind::NotFound | ErrorKind::WouldBlock);
    let mut attempts = 1;
    loop {
        let path = with_suffix(&place.new_name()?, NEW);
        let file = HeldFile::new(options.open(&path).map_err(failed)?);
        let Err(error) = files::claim(&file).and_then(|()| fs::metadata(&path)) else {
            return Ok((file, path));
        };
        let _ = fs::remove_file(path);
        if attempts == 10 || !is_race(&error) {
            return Err(failed(error));
        }
        attempts += 1;
    }
}
