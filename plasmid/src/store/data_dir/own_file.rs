//! The file of a data directory to which this process appends.

use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use plasmid_core::View;
use plasmid_core::persist::{self, SharedPosition};

use crate::error::Error;
use crate::lock::Lock;
use crate::store::data_dir::place::{KEYS, NEW, Place};
use crate::store::held_file::HeldFile;
use crate::store::keys_file;
use crate::store::paths::with_suffix;
use crate::sys::files;

/// A file is replaced when it exceeds twice the size of its keys by this many bytes.
const SLACK: u64 = 64 << 10;

#[derive(Debug)]
pub(super) struct OwnFile {
    file: Arc<HeldFile>,
    pub(super) path: PathBuf,
    /// The file has all changes up to here. `None` after an error: the file is then only replaced.
    position: Option<SharedPosition>,
    len: u64,
    /// The size of a new file at the last append.
    needed: u64,
    /// The size up to which the file stays, after a failure to replace it.
    postponed_to: u64,
    is_synced: bool,
}

impl OwnFile {
    /// Creates an unfinished file with all shared keys of `host`, and waits until they are on the
    /// disk. Other processes do not read it before [`finish`](OwnFile::finish).
    pub(super) fn create(place: &Place, host: &Lock) -> Result<OwnFile, Error> {
        let (position, view) = snapshot(host)?;
        // Another process can take the file for an orphan in the moment before it is locked.
        let is_race =
            |error: &io::Error| matches!(error.kind(), ErrorKind::NotFound | ErrorKind::WouldBlock);
        let mut attempts = 1;
        loop {
            let path = with_suffix(&place.new_name()?, NEW);
            match fill(&place.path, &path, &view) {
                Ok((file, len)) => {
                    let (file, position) = (file.into(), Some(position));
                    let (needed, postponed_to, is_synced) = (len, 0, true);
                    return Ok(OwnFile {
                        file,
                        path,
                        position,
                        len,
                        needed,
                        postponed_to,
                        is_synced,
                    });
                }
                Err(error) => {
                    let _ = fs::remove_file(path);
                    if attempts == 10 || !is_race(&error) {
                        return Err(place.error("write to", &error));
                    }
                }
            }
            attempts += 1;
            // The whole directory may have been deleted.
            let _ = fs::create_dir_all(&place.path);
        }
    }

    /// Adds the changes since its creation, and gives the file its final name. Deletes it if that
    /// fails. Returns the file, whose name the caller must sync.
    pub(super) fn finish(&mut self, place: &Place, host: &Lock) -> Result<Arc<HeldFile>, Error> {
        let path = with_suffix(&self.path.with_extension(""), KEYS);
        let finished = self.append(place, host).and_then(|_| {
            let renamed = files::replace(&self.path, &path, &mut None);
            renamed.map_err(|error| place.error("write to", &error))
        });
        finished.inspect_err(|_| drop(fs::remove_file(&self.path)))?;
        self.path = path;
        Ok(self.file.clone())
    }

    /// Writes the shared keys that have changed. Does not wait
    /// for the disk. Returns `false` if an earlier error has made the file unusable.
    pub(super) fn append(&mut self, place: &Place, host: &Lock) -> Result<bool, Error> {
        let Some(mut position) = self.position.take() else { return Ok(false) };
        let records = host.write(|host| {
            self.needed = persist::all_shared_len(host.view());
            persist::shared_since(host, &mut position)
        });
        let written = match records? {
            Some(records) if records.is_empty() => Ok(0),
            Some(records) => write_frames(&self.file, [records]),
            None => {
                let view;
                (position, view) = snapshot(host)?;
                write_frames(&self.file, persist::all_shared(&view))
            }
        };
        let written = written.map_err(|error| place.error("write to", &error))?;
        self.is_synced &= written == 0;
        (self.position, self.len) = (Some(position), self.len + written);
        Ok(true)
    }

    /// Returns the file if it needs a sync, which the caller then owes.
    pub(super) fn take_unsynced(&mut self) -> Option<Arc<HeldFile>> {
        (!std::mem::replace(&mut self.is_synced, true)).then(|| self.file.clone())
    }

    /// Call this after a failed sync. Nobody knows what the file contains then.
    pub(super) const fn give_up(&mut self) {
        self.position = None;
    }

    pub(super) const fn is_oversized(&self) -> bool {
        self.len > 2 * self.needed + SLACK && self.len > self.postponed_to
    }

    /// Lets the file grow further, because it could not be replaced.
    pub(super) const fn postpone_replacement(&mut self) {
        self.postponed_to = self.len + self.len / 4;
    }
}

fn snapshot(host: &Lock) -> Result<(SharedPosition, View), Error> {
    host.write(|host| (SharedPosition::now(host), host.view().clone()))
}

/// Writes a new file, and returns it with its length.
fn fill(directory: &Path, path: &Path, view: &View) -> io::Result<(HeldFile, u64)> {
    let mut options = OpenOptions::new();
    files::make_private(&mut options);
    let file = HeldFile::new(options.append(true).create_new(true).open(path)?);
    files::claim(&file)?;
    // This fails if another process has removed the file before the claim.
    fs::metadata(path)?;
    // Root may run only once, or become the directory's user later, as a server does.
    files::copy_owner(&fs::metadata(directory)?, &file)?;
    let header = keys_file::header();
    (&*file).write_all(&header)?;
    let len = header.len() as u64 + write_frames(&file, persist::all_shared(view))?;
    files::sync(&file)?;
    Ok((file, len))
}

/// Returns the number of bytes that it has written.
fn write_frames(file: &HeldFile, groups: impl IntoIterator<Item = Vec<u8>>) -> io::Result<u64> {
    groups.into_iter().try_fold(0, |len, records| {
        let frame = keys_file::frame(&records);
        (&**file).write_all(&frame).map(|()| len + frame.len() as u64)
    })
}
