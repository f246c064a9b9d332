//! The secrets that the hosts of a cluster share.

use plasmid_core::Secret;

use crate::error::Error;
use crate::host::Host;
use crate::sys;

/// Generates a cluster secret: 64 hexadecimal digits for [`Secret::new`]. Generate it once and give
/// it to all hosts, for example in an environment variable.
///
/// ```
/// # use plasmid::{Config, Host, Secret, new_secret};
/// # fn main() -> Result<(), plasmid::Error> {
/// # let text = new_secret()?;
/// // let text = std::env::var("CLUSTER_SECRET")?;
/// let config = Config { secrets: vec![Secret::new(&text)?], ..Config::default() };
/// let host = Host::new("a", config)?;
/// # Ok(())
/// # }
/// ```
///
/// # Errors
///
/// [`Error::Entropy`] if the operating system cannot provide random numbers.
pub fn new_secret() -> Result<String, Error> {
    let mut bytes = [0; 32];
    sys::fill_random(&mut bytes).ok_or(Error::Entropy)?;
    Ok(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
}

impl Host {
    /// Replaces the secrets of a running host. The host then refuses unencrypted messages, even if
    /// it accepted them before.
    ///
    /// To rotate a secret, call this three times on every host: with `[old, new]`, `[new, old]` and
    /// `[new]`. Finish each step on all hosts before you start the next one.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the list is empty, or if `message_bytes` is below 545. [`Error::Closed`],
    /// [`Error::Forked`] and [`Error::Panicked`].
    pub fn set_secrets(&self, secrets: Vec<Secret>) -> Result<(), Error> {
        self.check_open()?;
        // Read first, which applies the writes that other local nodes have left in shared memory.
        // They may be encrypted with a secret that this call removes.
        self.read(|_| ())?;
        Ok(self.lock().write(|host| host.set_secrets(secrets))??)
    }
}
