//! Acts on the sections `ledger` and `objections` of a received message.

use alloc::string::String;

use crate::host::Host;

impl Host {
    /// Describes the shared keys that this host has set aside, if there are any.
    #[doc(hidden)]
    pub fn set_aside_problem(&self) -> Option<String> {
        self.data.shared.set_aside_problem(&self.data.state)
    }
}
