//! The formats of a state file, and the migration of older ones.
//!
//! | Format | Release | Records |
//! |---|---|---|
//! | 1 | The first | Own keys, deadlines, the clock, and copies of other participants |
//! | 2 | The second | Also shared keys, cards, and changes of the host's id |
//!
//! Both formats have the same header and frames, and every record of format 1 means the same in
//! format 2. So one reader serves both.
//!
//! A host replaces its file with a checkpoint whenever it opens it, and that checkpoint has the
//! [`CURRENT`] format. The old file stays in place until the new one is durable. So a crash or a
//! full disk during a migration leaves one of the two files, and each is complete.
//!
//! A change that a released version cannot read needs a new format, and a golden file in
//! `tests/vectors/states`.

/// The format of new files.
pub(super) const CURRENT: u32 = 2;

/// The first format that was released.
const OLDEST: u32 = 1;

/// Whether this version opens files of the given format.
pub(super) const fn is_readable(format: u32) -> bool {
    matches!(format, OLDEST..=CURRENT)
}
