//! Connects followers with publishers in memory.

use std::collections::BTreeMap;
use std::time::Duration;

use plasmid::{Error, Follower, Publisher, Subscription};

pub(crate) type Map = BTreeMap<Vec<u8>, Vec<u8>>;

/// A follower with its connection.
pub(crate) struct Tab {
    pub(crate) follower: Follower,
    pub(crate) subscription: Subscription,
    /// The map that results from the changes that the follower has reported.
    pub(crate) reported: Map,
    /// Every byte that the follower has received.
    pub(crate) received: Vec<u8>,
    pub(crate) now: Duration,
}

impl Tab {
    pub(crate) fn new(publisher: &Publisher) -> Result<Self, Error> {
        let (follower, subscription) = (Follower::new(), publisher.accept()?);
        let (reported, received) = Default::default();
        Ok(Tab { follower, subscription, reported, received, now: Duration::ZERO })
    }

    pub(crate) fn reconnect(&mut self, publisher: &Publisher) -> Result<(), Error> {
        self.follower.disconnect();
        self.subscription = publisher.accept()?;
        Ok(())
    }

    /// Delivers one message and the reply. Returns the changed keys, or `None` if all is quiet.
    pub(crate) fn step(&mut self) -> Result<Option<Vec<String>>, Error> {
        let message = self.subscription.transmit(self.now)?;
        if message.is_empty() {
            self.now += Subscription::MESSAGE_INTERVAL;
            return Ok(self.subscription.is_throttled().then(Vec::new));
        }
        self.received.extend(&message);
        let changed = self.follower.receive(&message)?;
        for key in &changed {
            let new = self.follower.get(key);
            let old = match new {
                Some(value) => self.reported.insert(key.clone(), value.to_vec()),
                None => self.reported.remove(key),
            };
            assert!(old.as_deref() != new, "{} has not changed", key.escape_ascii());
        }
        let reply = self.follower.transmit();
        if !reply.is_empty() {
            self.subscription.receive(&reply)?;
        }
        Ok(Some(changed.iter().map(|key| key.escape_ascii().to_string()).collect()))
    }

    /// Delivers all messages. Returns the changed keys, sorted.
    pub(crate) fn settle(&mut self) -> Result<Vec<String>, Error> {
        let mut all = Vec::new();
        while let Some(changed) = self.step()? {
            all.extend(changed);
        }
        assert!(self.follower.is_synced());
        let reported = self.reported.iter().map(|(key, value)| (&**key, &**value));
        assert!(self.follower.entries().eq(reported), "a change was not reported");
        all.sort();
        Ok(all)
    }

    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.follower.get(key).map(|value| str::from_utf8(value).expect("text"))
    }
}
