//! Real gossipers on a simulated [`Network`].

pub mod link;
pub mod network;
pub mod sharing;
pub mod tcp;

use std::time::Duration;

use plasmid_core::{Config, Gossiper, GossiperConfig, Host, MemberState};

pub use network::{Datagram, Network, Process, SERVICE};

/// The first byte of an unsealed packet of a channel.
pub const CHANNEL: u8 = 4;

/// A host and its program.
pub struct Member {
    /// The host.
    pub host: Host,
    /// Without a gossiper, the program only answers.
    pub gossiper: Option<Gossiper>,
    /// The error of its clock.
    pub skew_ms: i64,
    budget: usize,
    answers: Vec<(usize, Vec<u8>)>,
}

/// The text of an address, which is also the usual id of the host there.
pub fn name(at: usize) -> Vec<u8> {
    format!("h{at}").into()
}

/// The usual options of the gossiper at an address. Its one seed is the first address.
pub fn options(at: usize) -> GossiperConfig {
    GossiperConfig::new(name(at)).seed(name(0))
}

/// The numbers of a process that starts at an address at this time.
pub fn process(at: usize, now_ms: u64) -> plasmid_core::Process {
    let nonce = fastrand::Rng::with_seed(now_ms << 16 | at as u64).u64(..);
    plasmid_core::Process { generation: now_ms << 16 | nonce >> 48, nonce, seed: nonce }
}

impl Member {
    /// Starts a new host with the id `name(id)`, and its gossiper.
    pub fn new(id: usize, now_ms: u64, config: Config, options: GossiperConfig) -> Member {
        Member::of(Host::new(&name(id), process(id, now_ms), config).expect("a host"), options)
    }

    /// Starts a gossiper for a host.
    pub fn of(mut host: Host, options: GossiperConfig) -> Member {
        let budget = options.budget;
        let gossiper = Some(Gossiper::new(&mut host, options).expect("valid options"));
        Member { host, gossiper, skew_ms: 0, budget, answers: Vec::new() }
    }

    /// The state of the member `name(id)`, if it is known.
    pub fn state(&self, id: usize) -> Option<MemberState> {
        Some(self.host.participant(&name(id))?.member_state())
    }

    /// The value of a key of the member `name(id)`.
    pub fn get(&self, id: usize, key: &str) -> Option<&[u8]> {
        self.host.participant(&name(id))?.get(key.as_bytes())
    }

    /// Whether its gossiper is ready.
    pub fn is_ready(&self) -> bool {
        self.gossiper.as_ref().is_some_and(Gossiper::is_ready)
    }

    fn time(&self, now_ms: u64) -> Duration {
        Duration::from_millis(now_ms.saturating_add_signed(self.skew_ms))
    }
}

impl Process for Member {
    fn receive(&mut self, datagram: &[u8], from: usize, now_ms: u64) {
        let now = self.time(now_ms);
        // The host counts the datagrams that it refuses.
        if let Some(gossiper) = &mut self.gossiper {
            let _ = gossiper.receive(&mut self.host, datagram, &name(from), now);
        } else if let Ok(answer) = self.host.receive(datagram, self.budget) {
            self.answers.extend(answer.message.map(|message| (from, message)));
        }
    }

    fn transmit(&mut self, now_ms: u64) -> Vec<(usize, Vec<u8>)> {
        let (now, mut all) = (self.time(now_ms), std::mem::take(&mut self.answers));
        let Some(gossiper) = &mut self.gossiper else { return all };
        while let Some((address, datagram)) = gossiper.transmit(&mut self.host, now) {
            assert!(datagram.len() <= self.budget, "a datagram has {} bytes", datagram.len());
            // A hostile card can name any address.
            let to = String::from_utf8_lossy(&address[1..]).parse().unwrap_or(usize::MAX);
            all.push((to, datagram));
        }
        assert!(!gossiper.timeout().is_zero(), "the program would spin");
        all
    }

    fn timeout_ms(&self) -> u64 {
        self.gossiper.as_ref().map_or(1000, |gossiper| gossiper.timeout().as_millis() as u64)
    }
}
