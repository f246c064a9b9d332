//! These platforms cannot fork, so no child has descriptors to close.

pub(crate) trait Descriptor {}

impl<T> Descriptor for T {}

#[derive(Debug)]
pub(crate) struct Registration;

impl Registration {
    pub(crate) const fn new(_: &impl Descriptor) -> Self {
        Registration
    }

    pub(crate) const fn is_closed(&self) -> bool {
        false
    }

    pub(crate) const fn forget_if_closed(&self, _: &mut Option<impl Descriptor>) {}
}

pub(crate) const fn close_all() {}
