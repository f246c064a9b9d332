//! The methods that write the host's own map.

use alloc::vec::Vec;
use core::time::Duration;

use crate::batch::Batch;
use crate::error::Error;
use crate::host::Host;
use crate::wire::entry::Op;

impl Host {
    /// Sets a key of the host's own map. Returns the version of this change, which is one more than
    /// that of the last change. The first one is 1. Setting a key to the value that it already has
    /// is a change too.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// assert_eq!(host.set(b"color", b"red")?, 1);
    /// assert_eq!(host.set(b"color", b"blue")?, 2);
    /// assert_eq!(host.get(b"color"), Some(&b"blue"[..]));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// * [`Error::Limit`] if the change would exceed a limit.
    /// * [`Error::Conflict`] if another process runs under this id.
    /// * [`Error::Left`] after [`leave`](Host::leave).
    /// * [`Error::Store`] if the host's file has failed or was closed.
    ///
    /// After an error, nothing has changed, and no version was used.
    #[inline]
    pub fn set(&mut self, key: &[u8], value: &[u8]) -> Result<u64, Error> {
        self.data.writer().write(&[Op { key, value: Some(value) }])
    }

    /// Sets a key with a time to live. The host deletes the key at the first [`tick`](Host::tick)
    /// after `ttl` has elapsed. Other hosts stop showing it then, even if this one is dead. Any
    /// later change of the key cancels the expiry.
    ///
    /// The clocks of the hosts need not agree. If this process has not called `tick` yet, whether
    /// the host is new or restored, the TTL starts at the first call.
    ///
    /// ```
    /// # use core::time::Duration;
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// host.tick(Duration::from_secs(10));
    /// host.set_expiring(b"lease", b"mine", Duration::from_secs(5))?;
    /// host.tick(Duration::from_secs(14));
    /// assert_eq!(host.get(b"lease"), Some(&b"mine"[..]));
    /// host.tick(Duration::from_secs(15));
    /// assert_eq!(host.get(b"lease"), None);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// The same as for [`set`](Host::set).
    pub fn set_expiring(&mut self, key: &[u8], value: &[u8], ttl: Duration) -> Result<u64, Error> {
        self.start_clock();
        self.data.writer().set_expiring(key, value, ttl)
    }

    /// Deletes a key of the host's own map. Returns the version of this change. If the key has no
    /// value, nothing changes, and this returns the version of the last change.
    ///
    /// # Errors
    ///
    /// The same as for [`set`](Host::set).
    pub fn delete(&mut self, key: &[u8]) -> Result<u64, Error> {
        self.data.writer().write(&[Op { key, value: None }])
    }

    /// Applies all changes of a batch atomically, with a single version. Returns the version. If
    /// the batch changes nothing, this returns the version of the last change.
    ///
    /// # Errors
    ///
    /// The same as for [`set`](Host::set), for the batch as a whole.
    pub fn commit(&mut self, batch: &Batch) -> Result<u64, Error> {
        self.data.writer().write(&batch.ops().collect::<Vec<_>>())
    }

    /// Evicts another participant: all hosts drop its map, and refuse late updates of its current
    /// generation. Returns the version of this change of the host's own map. If the participant is
    /// evicted already, nothing changes, and this returns the version of the last change.
    ///
    /// A participant that is still running rejoins automatically, in a new generation. So other
    /// hosts with a recent sign of life from it keep showing its map for a minute, unless they
    /// have marked it as failed or stopped.
    ///
    /// # Errors
    ///
    /// [`Error::UnknownParticipant`], [`Error::OwnParticipant`], and otherwise the same as for
    /// [`set`](Host::set).
    pub fn evict(&mut self, participant: &[u8]) -> Result<u64, Error> {
        let version = self.data.writer().evict(participant)?;
        self.pass_on();
        Ok(version)
    }

    /// Sets this host's card, replacing the previous one. A card is metadata that all hosts receive
    /// ([`Participant::card`](crate::Participant::card)), but that is not part of the map or the
    /// change feed. The networking layer uses it, for example to publish the host's addresses.
    ///
    /// Returns the version of this change. Writing the same card again is a change too, which shows
    /// that the host is alive. After [`leave`](Host::leave), the host has no card.
    ///
    /// ```
    /// # use plasmid_core::{Config, Host, Process};
    /// # fn main() -> Result<(), plasmid_core::Error> {
    /// let process = Process { generation: 1, nonce: 1, seed: 1 };
    /// let mut host = Host::new(b"a", process, Config::default())?;
    /// host.set_card(b"at 10.0.0.7:7527\n")?;
    /// let own = host.participant(b"a").and_then(|own| own.card());
    /// assert_eq!(own, Some(&b"at 10.0.0.7:7527\n"[..]));
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the card has more than 4,096 bytes. Otherwise the same as for
    /// [`set`](Host::set).
    pub fn set_card(&mut self, card: &[u8]) -> Result<u64, Error> {
        self.data.writer().set_card(card)
    }

    /// Removes the replaced values and the tombstones of the host's own map up to the version
    /// `up_to`, here and at all other hosts. `None` removes all of them. Returns the version up to
    /// which the map is compacted now.
    ///
    /// The returned version can be below `up_to`. A batch is kept as a whole while any of its
    /// values is current, and the tombstones of its other keys must then be kept too. With `None`,
    /// the host avoids this by first rewriting the current values of such batches.
    ///
    /// A peer that has not reached `up_to` yet needs extra traffic to catch up. So it is cheaper to
    /// wait until all hosts have acknowledged that version
    /// ([`acked_version`](Host::acked_version)).
    /// [`Config::auto_compact`](crate::Config::auto_compact) does so.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if `up_to` is above the last version, and otherwise the same as for
    /// [`set`](Host::set).
    pub fn compact(&mut self, up_to: Option<u64>) -> Result<u64, Error> {
        self.data.writer().compact(up_to)
    }

    /// Starts a new generation, above all that the host has seen for its id, and returns it. The
    /// host keeps its entries and versions.
    ///
    /// This clears [`Error::Conflict`] and [`Error::Left`], so the host can write again. After
    /// [`leave`](Host::leave), it rejoins with an empty map. A conflict also clears automatically
    /// when the other process has been silent for a minute. Call this to skip the wait if you know
    /// that the other process has stopped.
    ///
    /// # Errors
    ///
    /// [`Error::Limit`] if the generations are exhausted, and [`Error::Store`] if the host's file
    /// has failed.
    pub fn renew(&mut self) -> Result<u64, Error> {
        self.identity.renew(&mut self.data.writer())
    }
}
