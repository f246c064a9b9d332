//! These platforms cannot fork, so no child has descriptors to close.

pub(crate) trait Descriptor {}

impl<T> Descriptor for T {}

#[derive(Debug)]
pub(crate) enum Registration {}

impl Registration {
    pub(crate) const fn new(_: &impl Descriptor) -> Option<Self> {
        None
    }

    pub(crate) const fn cancel(self) {
        match self {}
    }
}

pub(crate) const fn close_all() {}
