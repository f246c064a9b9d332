//! plasmid's gossiper, with default options.

use std::cell::Cell;
use std::time::Duration;

use plasmid_core::{Config, GossiperConfig, MemberState};

use crate::library::{Case, Library, NEWS, Store};
use crate::simulated::datagrams::{Member, Process, options};

pub(crate) struct Plasmid {
    pub(crate) member: Member,
    /// The last result of `live_count`, after the host's count of member changes at that time.
    live: Cell<Option<(u64, usize)>>,
}

impl Process for Plasmid {
    fn receive(&mut self, datagram: &[u8], from: usize, now_ms: u64) {
        self.member.receive(datagram, from, now_ms);
    }

    fn transmit(&mut self, now_ms: u64) -> Vec<(usize, Vec<u8>)> {
        self.member.transmit(now_ms)
    }

    fn timeout_ms(&self) -> u64 {
        self.member.timeout_ms()
    }
}

impl Plasmid {
    /// Starts a host whose program knows the speed of its link. 0 is no limit.
    pub(crate) fn start_with(at: usize, case: Case, bytes_per_second: u64, now_ms: u64) -> Self {
        let mut options = options(at);
        options.budget = case.budget;
        options.bytes_per_second = bytes_per_second;
        options.failure_timeout = case.timeout_ms.map(Duration::from_millis);
        Plasmid::new(at, options, now_ms)
    }

    pub(crate) fn new(at: usize, options: GossiperConfig, now_ms: u64) -> Self {
        let mut member = Member::new(at, now_ms, Config::default(), options);
        member.host.set(b"up", b"1").expect("a small value");
        Plasmid { member, live: Cell::new(None) }
    }
}

impl Library for Plasmid {
    const NAME: &str = "plasmid";

    fn start(at: usize, case: Case, now_ms: u64) -> Self {
        Plasmid::start_with(at, case, 0, now_ms)
    }

    /// A host can know an id before its address. The key `up` comes after the address.
    fn knows(&self, hosts: usize) -> bool {
        let view = self.member.host.view();
        view.count() == hosts && view.get_from_all(b"up").len() == hosts
    }

    fn live_count(&self) -> usize {
        let host = &self.member.host;
        let changes = host.member_change_count();
        let live = self.live.get().filter(|(seen, _)| *seen == changes).unwrap_or_else(|| {
            let all = host.view().participants();
            (changes, all.iter().filter(|it| it.member_state() != MemberState::Failed).count())
        });
        self.live.set(Some(live));
        live.1
    }

    fn shows_failed(&self, at: usize) -> bool {
        self.member.state(at) == Some(MemberState::Failed)
    }

    fn write_news(&mut self) {
        self.set("news", NEWS, false);
    }

    fn has_news(&self, writer: usize) -> bool {
        self.member.get(writer, "news").is_some()
    }
}

impl Store for Plasmid {
    const MAX_VALUE_BYTES: usize = usize::MAX;
    const HAS_SHARED_KEYS: bool = true;

    fn set(&mut self, key: &str, value: &str, is_shared: bool) {
        let (host, key, value) = (&mut self.member.host, key.as_bytes(), value.as_bytes());
        let result =
            if is_shared { host.set_shared(key, value, None) } else { host.set(key, value) };
        result.expect("a value within the limits");
    }

    fn has(&self, key: &str, is_shared: bool) -> bool {
        if is_shared {
            self.member.host.view().get_shared(key.as_bytes()).is_some()
        } else {
            self.member.get(0, key).is_some()
        }
    }
}
