//! The gossiper of the thread-safe host.

mod closing;
mod report;

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::time::Duration;

use plasmid_core::internal::Warning;
use plasmid_core::{GossiperConfig, GossiperMember, persist};

use crate::error::{Error, InvalidOption};
use crate::host::Host;
use crate::host::time::Time;
use crate::receipts::{Position, Refused};
use crate::sys;

/// The time between two saves of a host with a file.
const SAVE_EVERY: Duration = Duration::from_secs(1);

/// The longest timeout while the names of seeds are being looked up.
const LOOKUP_POLL: Duration = Duration::from_millis(20);

/// What the addresses of a known transport mean.
pub(crate) trait Addressing: Debug + Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Returns the one spelling of the address from which a datagram has come.
    fn sender(&self, given: &[u8]) -> Vec<u8>;

    /// Returns an address in the form that the program can send to, if there is one.
    fn destination(&self, address: &[u8]) -> Option<Vec<u8>>;

    /// Looks up the names of seeds without blocking. Returns whether a lookup has ended.
    fn update_seeds(&mut self, gossiper: &mut plasmid_core::Gossiper) -> bool;

    fn is_looking_up(&self) -> bool;

    /// Describes the lookups that have failed.
    fn problems(&self) -> Vec<String>;
}

/// Runs a whole cluster over the program's own transport of datagrams. It finds the peers of a
/// host, keeps it up to date, and notices which members have failed. It has no thread or socket.
///
/// An address is 1 to 255 bytes that the program can send to. The gossiper ticks its host.
///
/// ```
/// use plasmid::{Config, Gossiper, GossiperConfig, Host};
///
/// # fn main() -> Result<(), plasmid::Error> {
/// let (a, b) = (Host::new("a", Config::default())?, Host::new("b", Config::default())?);
/// let mut at_a = Gossiper::new(&a, GossiperConfig::new("here").seed("there"))?;
/// let mut at_b = Gossiper::new(&b, GossiperConfig::new("there"))?;
/// b.set("shape", "round")?;
///
/// // In a program, these datagrams cross a network.
/// for (_address, datagram) in at_a.transmit()? {
///     at_b.receive(&datagram, "here")?;
/// }
/// for (_address, datagram) in at_b.transmit()? {
///     at_a.receive(&datagram, "there")?;
/// }
/// assert_eq!(a.get_from("b", "shape")?, Some(b"round".to_vec()));
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct Gossiper {
    host: Host,
    core: plasmid_core::Gossiper,
    /// `None` if only the program knows what an address means.
    addressing: Option<Box<dyn Addressing>>,
    saved_at: Duration,
    /// The ticket of the last wait for which the members have been asked.
    asked_ticket: u64,
    /// The running time of the core at the first call of `poll_close`.
    closing_since_ms: Option<u64>,
}

/// An address, and the datagram to send there.
type Datagram = (Vec<u8>, Vec<u8>);

impl Gossiper {
    /// Starts to gossip for a host, which must have no other gossiper.
    /// [`Settings`](crate::Settings::create_gossiper) create both from options by name.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if an address or an option is out of range. [`Error::Option`] if the host
    /// belongs to a node. Otherwise the same as for [`Host::change`].
    pub fn new(host: &Host, config: GossiperConfig) -> Result<Self, Error> {
        host.check_open()?;
        if host.read(plasmid_core::Host::has_node)? {
            let text = "a node gossips for its host: give the gossiper a host of its own";
            return Err(InvalidOption(text.into()).into());
        }
        // Set the clock. A write to a shared key without a timestamp would lose to any older one.
        if sys::has_clock()
            && host.read(|host| host.view().now().is_none() && !host.has_system_clock())?
        {
            host.tick()?;
        }
        let core = host.change(|host| plasmid_core::Gossiper::new(host, config))??;
        host.note_gossiping();
        Ok(Gossiper {
            host: host.clone(),
            core,
            addressing: None,
            saved_at: Duration::ZERO,
            asked_ticket: 0,
            closing_since_ms: None,
        })
    }

    #[cfg(feature = "node")]
    pub(crate) fn with_addressing(self, addressing: Box<dyn Addressing>) -> Self {
        Gossiper { addressing: Some(addressing), ..self }
    }

    /// The host for which this gossips.
    pub const fn host(&self) -> &Host {
        &self.host
    }

    /// The address at which the other members reach this one.
    #[doc(hidden)]
    pub fn address(&self) -> &[u8] {
        self.core.address()
    }

    /// Adds an address at which a member may be found. The next `transmit` calls it, even if it is
    /// a seed already. Beyond 1,024 seeds, this replaces the oldest one after the first 64.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] unless the address has 1 to 255 bytes.
    pub fn add_seed(&mut self, address: impl AsRef<[u8]>) -> Result<(), Error> {
        Ok(self.core.add_seed(address.as_ref())?)
    }

    /// Stops calling an address as a seed. A member at that address stays a member.
    pub fn remove_seed(&mut self, address: impl AsRef<[u8]>) {
        self.core.remove_seed(address.as_ref());
    }

    /// Whether the host has the members and the keys of its cluster. It stays ready.
    ///
    /// By default, the first hosts of a cluster are ready after three seconds. A host whose seeds
    /// are all silent does not become ready, unless it is one of its seeds.
    pub fn is_ready(&self) -> bool {
        self.core.is_ready()
    }

    /// Returns all members that have not left or been evicted, including this host, sorted by id.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn members(&self) -> Result<Vec<GossiperMember>, Error> {
        self.host.read(|host| self.core.members(host))
    }

    /// Fails if the host is closed. But the gossiper of a closed host with a file goes on for
    /// two intervals and at least two seconds, so that the members show the host as stopped.
    ///
    /// # Errors
    ///
    /// Same as [`receive`](Gossiper::receive).
    #[doc(hidden)]
    pub fn check_open(&self) -> Result<(), Error> {
        let Err(Error::Closed) = self.host.check_open() else { return self.host.check_process() };
        if self.host.read(|host| self.core.is_stopping(host))? {
            Ok(())
        } else {
            Err(Error::Closed)
        }
    }

    /// Handles a datagram from the address `sender`. Call [`transmit`](Gossiper::transmit) next.
    ///
    /// Anybody can send a datagram, so an invalid one is no error. The host counts it among its
    /// refused messages, and warns at most once a minute.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`]. If the host has a file and
    /// live members, `Closed` comes only two intervals and at least two seconds after the close.
    pub fn receive(&mut self, datagram: &[u8], sender: impl AsRef<[u8]>) -> Result<(), Error> {
        self.receive_with(datagram, sender.as_ref(), Time::system()?)
    }

    /// Like [`receive`](Gossiper::receive), but with a time of your own, as in
    /// [`Host::tick_at`].
    ///
    /// # Errors
    ///
    /// Same as [`receive`](Gossiper::receive).
    pub fn receive_at(
        &mut self,
        datagram: &[u8],
        sender: impl AsRef<[u8]>,
        now: Duration,
    ) -> Result<(), Error> {
        self.receive_with(datagram, sender.as_ref(), Time::Own(now))
    }

    fn receive_with(&mut self, datagram: &[u8], sender: &[u8], time: Time) -> Result<(), Error> {
        self.check_open()?;
        let Gossiper { host, core, addressing, .. } = self;
        let respelled = addressing.as_ref().map(|it| it.sender(sender));
        let sender = respelled.as_deref().unwrap_or(sender);
        host.lock().write(|inner| {
            time.choose_for(inner);
            core.receive(inner, datagram, sender, time.now()).ok()
        })?;
        if let Some(peer) = core.take_confirmation() {
            let holds = Position { ticket: peer.ticket, ..Position::default() };
            host.read(|inner| {
                let writer = inner.view().short_id(inner.id());
                let refuses =
                    Vec::from_iter(peer.refuses.map(|subject| Refused { writer, subject }));
                host.receipts().note_holds(inner, (&peer.id, peer.generation), holds, refuses);
            })?;
        }
        host.wake_waiters();
        host.report_warnings();
        Ok(())
    }

    /// Returns the datagrams to send now, each after its address. Call this after
    /// [`receive`](Gossiper::receive), after a write, and at the [timeout](Gossiper::timeout).
    ///
    /// # Errors
    ///
    /// Same as [`receive`](Gossiper::receive). A host whose file fails keeps gossiping. It warns,
    /// and its next write reports the error.
    pub fn transmit(&mut self) -> Result<Vec<Datagram>, Error> {
        self.transmit_with(Time::system()?)
    }

    /// Like [`transmit`](Gossiper::transmit), but with a time of your own, as in
    /// [`Host::tick_at`].
    ///
    /// # Errors
    ///
    /// Same as [`transmit`](Gossiper::transmit).
    pub fn transmit_at(&mut self, now: Duration) -> Result<Vec<Datagram>, Error> {
        self.transmit_with(Time::Own(now))
    }

    fn transmit_with(&mut self, time: Time) -> Result<Vec<Datagram>, Error> {
        self.check_open()?;
        let now = time.now();
        self.update_seeds()?;
        let mut datagrams = Vec::new();
        // Gossiping can change the host's own membership data. A host with a file shows such a
        // change to peers only once it is stored, so save it at once.
        let has_written = self.drain(time, &mut datagrams)?;
        let must_save = has_written || now.abs_diff(self.saved_at) >= SAVE_EVERY;
        if must_save {
            self.saved_at = now;
            if let Err(error) = self.host.tick_with(time)
                && !matches!(error, Error::Closed)
            {
                self.warn(Warning::CannotSave { reason: error.to_string() })?;
            }
        }
        if self.ask_for_confirmations()? || must_save {
            self.drain(time, &mut datagrams)?;
        }
        self.host.report_warnings();
        if let Some(addressing) = &self.addressing {
            let respell = |(to, bytes): Datagram| Some((addressing.destination(&to)?, bytes));
            datagrams = datagrams.into_iter().filter_map(respell).collect();
        }
        Ok(datagrams)
    }

    fn update_seeds(&mut self) -> Result<(), Error> {
        if let Some(addressing) = &mut self.addressing
            && addressing.update_seeds(&mut self.core)
            && let Some(text) = addressing.problems().pop()
        {
            self.warn(Warning::Other { subject: "lookup".into(), text })?;
        }
        Ok(())
    }

    /// Tells the gossiper that the program could not send a datagram to `address`. The host warns
    /// of that at most once a minute, and the datagram counts as lost.
    ///
    /// # Errors
    ///
    /// [`Error::Forked`] and [`Error::Panicked`].
    pub fn on_send_error(&self, address: impl AsRef<[u8]>, reason: &str) -> Result<(), Error> {
        self.host.check_process()?;
        let address = address.as_ref().escape_ascii();
        let text = format!("the gossiper cannot send to '{address}': {reason}");
        self.warn(Warning::Other { subject: "sending".into(), text })
    }

    fn warn(&self, warning: Warning) -> Result<(), Error> {
        self.host.lock().write(|host| host.add_warning(warning))
    }

    /// Adds the datagrams that are due. Returns whether that has queued a change for a file.
    fn drain(&mut self, time: Time, datagrams: &mut Vec<Datagram>) -> Result<bool, Error> {
        let Gossiper { host, core, .. } = self;
        let was_ready = core.is_ready();
        let (has_marked, has_written) = host.lock().write(|host| {
            time.choose_for(host);
            let marks = (host.learned_count(), host.is_searching());
            let made = persist::made(host);
            datagrams.extend(std::iter::from_fn(|| core.transmit(host, time.now())));
            ((host.learned_count(), host.is_searching()) != marks, persist::made(host) != made)
        })?;
        // A wait for all members can end when the search for members ends, or when a member fails.
        if has_marked {
            host.wake_waiters();
        }
        if core.is_ready() != was_ready {
            host.lock().wakeups.wake_readers();
        }
        Ok(has_written)
    }

    /// Requests the confirmations that calls of `wait_seen` still lack. Returns `false` if none.
    fn ask_for_confirmations(&mut self) -> Result<bool, Error> {
        let ticket = self.host.waiters().ticket();
        self.asked_ticket = ticket;
        if !self.host.waiters().is_any() {
            return Ok(false);
        }
        let waiters = self.host.waiters().all();
        let mut count = 0;
        let mut members = BTreeSet::new();
        self.host.query(|host, receipts| {
            for goal in &waiters {
                count = count.max(goal.confirmations(host, receipts).missing());
                members.extend(
                    goal.unanswered(host, receipts).iter().map(|id| host.view().short_id(id)),
                );
            }
        })?;
        self.core.confirm(ticket, count, &members);
        members.retain(|member| self.core.cannot_call(*member));
        self.host.receipts().out_of_reach = members;
        Ok(count > 0)
    }

    /// The time from the last call until [`transmit`](Gossiper::transmit) has work, if nothing
    /// arrives and nothing is written. It is at most a second, and zero after the start of a
    /// [`wait_seen`](Host::wait_seen).
    pub fn timeout(&self) -> Duration {
        if self.host.waiters().ticket() != self.asked_ticket {
            return Duration::ZERO;
        }
        if self.addressing.as_ref().is_some_and(|it| it.is_looking_up()) {
            return self.core.timeout().min(LOOKUP_POLL);
        }
        self.core.timeout()
    }

    /// Whether the program can stop after [`Host::leave`], or after [`Host::close`] of a host with
    /// a file. That is so when a member that stays has confirmed the host's whole state, or when
    /// nobody is left to tell. Set a deadline.
    ///
    /// # Errors
    ///
    /// Same as [`Host::get`].
    pub fn has_left(&self) -> Result<bool, Error> {
        self.host.read(|host| self.core.has_left(host))
    }
}
