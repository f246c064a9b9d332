//! The recordings that every language replays: one for each transcript, and one for each file of
//! golden vectors. `transcripts/RECORDINGS.md` describes them.

mod vectors;

use std::path::Path;
use std::{fs, io};

use crate::transcript::{self, Storage};

/// Replaces the contents of `directory` with all recordings. With [`Storage::File`], the hosts of
/// the transcripts have files, unless they add to totals: a file draws the slot of its totals at
/// random, so no replay could repeat their bytes.
pub fn write(directory: &Path, storage: Storage) -> io::Result<()> {
    if directory.exists() {
        fs::remove_dir_all(directory)?;
    }
    fs::create_dir_all(directory)?;
    let tests = Path::new(env!("CARGO_MANIFEST_DIR"));
    for file in fs::read_dir(tests.join("transcripts"))? {
        let path = file?.path();
        if path.extension().is_some_and(|extension| extension == "txt") {
            let text = fs::read_to_string(&path)?;
            let storage = if text.contains(" total_add ") { Storage::Memory } else { storage };
            let run = transcript::run(&text, storage)
                .map_err(|fault| io::Error::other(format!("{}: {fault}", path.display())))?;
            fs::write(directory.join(path.file_name().unwrap_or_default()), run.recording)?;
        }
    }
    for (name, recording) in vectors::recordings(&tests.join("vectors"))? {
        fs::write(directory.join(name), recording)?;
    }
    Ok(())
}
