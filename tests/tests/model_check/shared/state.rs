//! The state and actions of the model of the shared map, and the checks after each step.

use super::host::{Clock, HOUR, Host, KEYS};
use super::rules::{Rule, Rules};
use super::write::{Kind, List, Write, key_name, order};

/// The maximum number of hosts.
const HOSTS: usize = 3;
/// The maximum number of writes.
const WRITES: usize = 8;

/// The remaining number of actions of each kind. Actions of the network are unlimited.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Counts {
    /// A program sets a key.
    pub(crate) sets: u8,
    /// A program sets a key with a TTL of one hour.
    pub(crate) leases: u8,
    /// A program sets a key with a TTL that outlasts the search.
    pub(crate) sessions: u8,
    /// A host frees a value that has expired by its clock.
    pub(crate) frees: u8,
    /// A program deletes a key.
    pub(crate) deletes: u8,
    /// The clock of a host jumps ahead. Use this only if all hosts have a clock, because a host
    /// without one accepts the writes that the other hosts refuse.
    pub(crate) jumps: u8,
    /// A host restarts without its state.
    pub(crate) restarts: u8,
}

/// The bounds of one search.
#[derive(PartialEq, Debug)]
pub(crate) struct Config {
    /// The initial time at each host, or `None` for a host without a clock.
    pub(crate) clocks: &'static [Option<u8>],
    /// Whether hosts are durable: a write becomes visible only after `Action::Store`.
    pub(crate) files: bool,
    pub(crate) keys: u8,
    /// The number of deleted keys that a host remembers, and separately of keys with a TTL. The
    /// library uses 65,536.
    pub(crate) remembered: usize,
    pub(crate) counts: Counts,
}

/// One step of the model. Hosts and keys are identified by their index.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Action {
    /// The program at host `.0` sets the key `.1`.
    Set(u8, u8),
    /// Like `Set`, with a TTL of one hour.
    Lease(u8, u8),
    /// Like `Set`, with a TTL of six hours.
    Session(u8, u8),
    /// Host `.0` frees the expired value of the key `.1`.
    Free(u8, u8),
    /// The program at host `.0` deletes the key `.1`.
    Delete(u8, u8),
    /// Host `.0` deletes the expired key `.1`. Possible only with a rule disabled.
    Expire(u8, u8),
    /// A write arrives at a host.
    Arrive(Write, u8),
    /// Host `.0` finishes storing its pending write of the key `.1`.
    Store(u8, u8),
    /// The clock of a host jumps ahead.
    Jump(u8),
    /// The clock of a host is corrected.
    Correct(u8),
    /// A host restarts without its state.
    Restart(u8),
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) struct State<'a> {
    pub(crate) hosts: [Host; HOSTS],
    /// All writes published so far.
    pub(crate) writes: [Option<Write>; WRITES],
    pub(crate) counts: Counts,
    pub(crate) config: &'a Config,
    pub(crate) rules: Rules,
}

impl<'a> State<'a> {
    pub(crate) fn new(config: &'a Config, rules: Rules) -> Self {
        let mut hosts = [Host::new(Clock::Unset(0), config.remembered); HOSTS];
        for (at, (host, clock)) in hosts.iter_mut().zip(config.clocks).enumerate() {
            host.clock = clock.map_or(Clock::Unset(0), Clock::Right);
            host.remembered += if rules.lacks(Rule::AllRememberTheSame) { at } else { 0 };
        }
        State { hosts, writes: [None; WRITES], counts: config.counts, config, rules }
    }

    /// Returns whether enough newer writes of other keys exist to push `write` off its list. Only
    /// then may an older value of its key reappear.
    pub(crate) fn may_be_forgotten(&self, write: Write) -> bool {
        let Some(list) = write.list(Rules::ALL) else { return false };
        let others = self.writes.iter().flatten();
        let others = others.filter(|it| it.key != write.key && it.list(Rules::ALL) == Some(list));
        let newer = others.filter(|it| it.age() > write.age());
        let displacing = newer.filter(|it| list == List::Deleted || it.time >= write.expiry);
        let keys = displacing.fold(0u8, |keys, it| keys | 1 << it.key);
        keys.count_ones() as usize >= self.config.remembered
    }

    /// Returns the write that `action` produces. Returns `None` if the action is not a write, or if
    /// the timestamp would overflow.
    pub(crate) fn written(&self, action: Action) -> Option<Write> {
        let (host, key, kind, ttl) = match action {
            Action::Set(host, key) => (host, key, Kind::Set, 0),
            Action::Lease(host, key) => (host, key, Kind::Set, HOUR),
            Action::Session(host, key) => (host, key, Kind::Set, 6 * HOUR),
            Action::Delete(host, key) => (host, key, Kind::Delete, 0),
            Action::Expire(host, key) => (host, key, Kind::Expire, 0),
            _ => return None,
        };
        let mut write = self.hosts[host as usize].write(key, kind, ttl, self.rules)?;
        // Writes with equal timestamps get ascending hashes. This loses no cases, because the
        // search also tries concurrent writes in the opposite order.
        let is_same = |other: &&Write| (other.key, other.time) == (write.key, write.time);
        let waiting = self.hosts.iter().flat_map(|host| &host.waiting);
        let same = self.writes.iter().chain(waiting).flatten().filter(is_same);
        write.hash += same.map(|same| same.hash).max().unwrap_or(0);
        Some(write)
    }

    /// Applies an action. Returns an error if a check fails.
    pub(crate) fn step(&mut self, action: Action) -> Result<(), String> {
        let count = match action {
            Action::Set(..) => &mut self.counts.sets,
            Action::Lease(..) => &mut self.counts.leases,
            Action::Session(..) => &mut self.counts.sessions,
            Action::Free(..) => &mut self.counts.frees,
            Action::Delete(..) => &mut self.counts.deletes,
            Action::Jump(_) => &mut self.counts.jumps,
            Action::Restart(_) => &mut self.counts.restarts,
            Action::Expire(..) | Action::Arrive(..) | Action::Store(..) | Action::Correct(_) => {
                &mut 1
            }
        };
        *count -= 1;
        match action {
            Action::Set(host, key)
            | Action::Lease(host, key)
            | Action::Session(host, key)
            | Action::Delete(host, key)
            | Action::Expire(host, key) => self.write(action, host, key),
            Action::Arrive(write, host) => self.arrive(write, host),
            Action::Free(host, key) => self.free(host, key),
            Action::Store(host, key) => {
                let stored = self.hosts[host as usize].waiting[key as usize].take();
                self.publish(stored.expect("a pending write"), host)
            }
            Action::Jump(host) => {
                let host = &mut self.hosts[host as usize];
                host.clock = Clock::Jumped(host.now());
                Ok(())
            }
            Action::Correct(host) => {
                self.hosts[host as usize].correct_clock(self.rules);
                Ok(())
            }
            Action::Restart(host) => {
                let host = &mut self.hosts[host as usize];
                let clock =
                    if let Clock::Unset(_) = host.clock { Clock::Unset(0) } else { host.clock };
                *host = Host::new(clock, host.remembered);
                Ok(())
            }
        }
    }

    /// Performs a local write. Check 1: it supersedes every write of the key that the host has
    /// seen, and the host does not forget it at once.
    fn write(&mut self, action: Action, host: u8, key: u8) -> Result<(), String> {
        let before = self.hosts[host as usize];
        let Some(write) = self.written(action) else {
            // Running out of timestamps is acceptable only while the host's own clock has jumped.
            // The host can write the key again once its clock is corrected.
            let is_wrong = matches!(before.clock, Clock::Jumped(_));
            let why = || format!("check 1: {} can never be written again", key_name(key));
            return if is_wrong { Ok(()) } else { Err(why()) };
        };
        // The time must be greater. A greater hash is not enough, because it is random.
        let mut seen = before.seen(key).filter(|seen| seen.time >= write.time);
        if let Some(seen) = seen.find(|seen| !self.may_be_forgotten(*seen)) {
            return Err(format!(
                "check 1: {write} does not replace {seen}, which its host had seen"
            ));
        }
        if !before.would_remember(write, self.rules) {
            return Err(format!("check 1: {write} is forgotten at once"));
        }
        if !self.config.files {
            return self.publish(write, host);
        }
        self.hosts[host as usize].waiting[key as usize] = Some(write);
        Ok(())
    }

    /// Replaces a value by its stub. Check 3: that is not the last copy of a value that is live by
    /// all correct clocks.
    fn free(&mut self, host: u8, key: u8) -> Result<(), String> {
        let stub = self.hosts[host as usize].stub(key, self.rules).expect("an expired value");
        self.hosts[host as usize].held[key as usize] = Some(stub);
        *self.writes.iter_mut().find(|free| free.is_none()).expect("a free write slot") =
            Some(stub);
        let (mut hosts, value) = (self.hosts, Some(stub.origin()));
        let hosts = &mut hosts[..self.config.clocks.len()];
        hosts.iter_mut().for_each(|host| host.correct_clock(self.rules));
        match hosts.iter().all(|host| host.shows(value) && host.held[key as usize] != value) {
            true => Err(format!("check 3: {} is lost before it expires", stub.origin())),
            false => Ok(()),
        }
    }

    /// Makes a write visible to readers and peers.
    fn publish(&mut self, write: Write, host: u8) -> Result<(), String> {
        let free = self.writes.iter_mut().find(|free| free.is_none());
        *free.expect("a free write slot") = Some(write);
        self.arrive(write, host)
    }

    /// Delivers a write. Check 2: a host never reverts to an older write, unless it may have
    /// forgotten the newer one. Check 3: no value disappears before it expires, unless a program
    /// deletes it.
    fn arrive(&mut self, write: Write, host: u8) -> Result<(), String> {
        let before = self.hosts[host as usize];
        self.hosts[host as usize].receive(write, self.rules);
        let after = self.hosts[host as usize];
        for key in 0..KEYS {
            let (old, new) = (before.held[key], after.held[key]);
            let newest = after.received[key].filter(|received| !self.may_be_forgotten(*received));
            match (old, new, newest) {
                _ if old == new => {}
                (_, Some(new), Some(newest)) if order(Some(new)) < order(Some(newest)) => {
                    return Err(format!("check 2: {new} is back after {newest}"));
                }
                (Some(old), Some(Write { kind: Kind::Expire, .. }), _)
                    if before.shows(Some(old)) =>
                {
                    return Err(format!("check 3: {old} disappears before it expires"));
                }
                _ => {}
            }
        }
        Ok(())
    }
}
