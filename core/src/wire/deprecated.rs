//! The former names of the types in [`wire`](crate::wire).

use crate::wire::delta::Fragment;
use crate::wire::keep::CatchUp;
use crate::wire::lines::{CatchUpLine, FragmentLine};

/// The former name of [`Fragment`].
#[deprecated(note = "use `wire::Fragment`")]
pub type Piece<'a> = Fragment<'a>;

/// The former name of [`CatchUp`].
#[deprecated(note = "use `wire::CatchUp`")]
pub type Clean = CatchUp;

/// The former name of [`CatchUpLine`].
#[deprecated(note = "use `wire::CatchUpLine`")]
pub type CleanLine = CatchUpLine;

/// The former name of [`FragmentLine`].
#[deprecated(note = "use `wire::FragmentLine`")]
pub type StagedLine = FragmentLine;
