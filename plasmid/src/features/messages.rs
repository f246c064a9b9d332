//! The messages that programs send to members, and the iterator that reads them.

use std::time::Duration;
use std::vec;

use plasmid_core::{Message, ReaderId};

use crate::error::Error;
use crate::host::Host;
use crate::sys::Instant;
use crate::wait::news::News;
use crate::wait::sleeper::Sleeper;

/// The number of messages that a reader takes from the host at once.
const PAGE_SIZE: usize = 64;

impl Host {
    /// Sends a message to the [readers](Host::messages) of all members, including this one. It
    /// never waits for a peer.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if the topic exceeds `key_bytes`, or if the topic, the value and 192 more
    /// bytes exceed `value_bytes`. Otherwise the same as [`set`](Host::set).
    pub fn broadcast(&self, topic: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<(), Error> {
        Ok(self.change(|host| host.broadcast(topic.as_ref(), value.as_ref()))??)
    }

    /// Like [`broadcast`](Host::broadcast), but only the readers of one member get the message. All
    /// other members carry it, so it is no secret from them.
    ///
    /// # Errors
    ///
    /// [`Error::Host`] if this host knows no such member. Otherwise the same as
    /// [`broadcast`](Host::broadcast).
    pub fn send(
        &self,
        member: impl AsRef<[u8]>,
        topic: impl AsRef<[u8]>,
        value: impl AsRef<[u8]>,
    ) -> Result<(), Error> {
        Ok(self.change(|host| host.send(member.as_ref(), topic.as_ref(), value.as_ref()))??)
    }

    /// Sets for how long this host keeps its messages for peers that lack them. The default is 20
    /// seconds. A time below a second or above a week counts as that bound. Give all hosts the same
    /// time, before they send.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`], [`Error::Forked`] and [`Error::Panicked`].
    pub fn keep_messages_for(&self, time: Duration) -> Result<(), Error> {
        self.check_open()?;
        self.lock().write(|host| host.keep_messages_for(time))
    }

    /// Returns a reader of the messages that are sent from now on, and whose topics have a prefix.
    ///
    /// It gets each message once, in the order of its sender. Where some may be missing, it gets a
    /// [gap](crate::MessageKind::Gap) that names the sender, if that is known.
    ///
    /// ```
    /// # use plasmid::{Config, Host, MessageKind};
    /// # fn main() -> Result<(), plasmid::Error> {
    /// let host = Host::new("a", Config::default())?;
    /// let messages = host.messages("chat/")?;
    /// host.broadcast("chat/room1", "hello")?;
    /// # host.close()?;
    /// for message in messages {
    ///     let message = message?;
    ///     if message.kind() == MessageKind::Message {
    ///         assert_eq!(message.value(), b"hello");
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// [`Error::Forked`] and [`Error::Panicked`].
    pub fn messages(&self, prefix: impl AsRef<[u8]>) -> Result<Messages, Error> {
        self.check_process()?;
        let mut writing = self.lock().begin_fresh_write()?;
        let reader = writing.host.subscribe(prefix.as_ref());
        self.lock().end_write(writing);
        let (page, sleeper) = Default::default();
        Ok(Messages { host: self.clone(), reader, page, sleeper, has_failed: false })
    }
}

/// An iterator that waits for messages, returned by [`Host::messages`]. It ends when the host is
/// closed and all messages are read, or after an error.
///
/// The host queues up to 32 MiB for it. Beyond that, the oldest messages become gaps.
#[derive(Debug)]
#[must_use]
pub struct Messages {
    host: Host,
    reader: ReaderId,
    page: vec::IntoIter<Message>,
    sleeper: Sleeper,
    has_failed: bool,
}

impl Messages {
    /// The number of messages that are taken from the host, but not yielded yet. If it is not 0,
    /// the next call does not touch the host.
    pub fn buffered(&self) -> usize {
        self.page.len()
    }

    /// Returns a handle for an event loop. Unlike that of [`Host::news`], it is signalled only when
    /// this reader may have something to read.
    ///
    /// # Errors
    ///
    /// Same as [`Host::news`].
    pub fn news(&mut self) -> Result<News, Error> {
        self.sleeper.new_news(&self.host)
    }

    /// Returns the next message, or `None` if there is none now. An event loop then waits for a
    /// [`News`] that it has created before this call.
    ///
    /// # Errors
    ///
    /// [`Error::Closed`] once the host is closed and all messages are read. [`Error::Forked`] and
    /// [`Error::Panicked`].
    pub fn try_next(&mut self) -> Result<Option<Message>, Error> {
        self.host.check_process()?;
        if let Some(message) = self.page.next() {
            return Ok(Some(message));
        }
        // Check before reading. Otherwise a message between the read and the close would be missed.
        let open = self.host.check_open();
        let lock = self.host.lock();
        let mut writing = lock.begin_fresh_write()?;
        self.page = writing.host.take_messages(self.reader, PAGE_SIZE).into_iter();
        let is_idle = self.page.len() == 0;
        if is_idle {
            lock.wakeups.arm_readers();
            if let Some(number) = self.sleeper.number() {
                lock.with_interests(|all| all.await_messages(number, self.reader));
            }
        }
        lock.end_write(writing);
        if is_idle {
            open?;
            lock.wakeups.delegate(lock);
        }
        Ok(self.page.next())
    }

    /// Like [`try_next`](Messages::try_next), but returns up to 64 messages.
    ///
    /// # Errors
    ///
    /// Same as [`try_next`](Messages::try_next).
    pub fn next_page(&mut self) -> Result<Vec<Message>, Error> {
        Ok(self.try_next()?.into_iter().chain(&mut self.page).collect())
    }

    /// Waits up to `timeout` for the next message.
    ///
    /// # Errors
    ///
    /// Same as [`try_next`](Messages::try_next) and [`Host::news`].
    pub fn next_timeout(&mut self, timeout: Duration) -> Result<Option<Message>, Error> {
        if let Some(message) = self.page.next() {
            return Ok(Some(message));
        }
        let end = Instant::now().checked_add(timeout);
        loop {
            let next = self.try_next()?;
            if next.is_some() || !self.sleeper.until_news(&self.host, end)? {
                return Ok(next);
            }
        }
    }
}

impl Iterator for Messages {
    type Item = Result<Message, Error>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            return None;
        }
        let next = self.next_timeout(Duration::MAX);
        self.has_failed = next.is_err();
        next.transpose().filter(|next| !matches!(next, Err(Error::Closed)))
    }
}

impl Drop for Messages {
    fn drop(&mut self) {
        // A forked child must not wait for the lock, and a host that has panicked queues nothing.
        if !self.host.is_inherited() {
            let _ = self.host.lock().write(|host| host.unsubscribe(self.reader));
        }
    }
}
