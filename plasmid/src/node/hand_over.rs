//! Hands the state of a closing node to its peers, and warns of shared writes that may be lost.

use std::time::{Duration, Instant};

use log::Level;
use plasmid_core::{MemberState, Status};

use crate::error::Error;
use crate::host::Host;
use crate::node::control::Control;
use crate::node::deliveries::SharedCounts;
use crate::sys::{show_warning, wall_clock};

/// The time that a closing node waits for peers to receive its state.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(2);

/// The maximum number of waits of `CLOSE_TIMEOUT`, if a large state delays the shared writes.
const MAX_WAITS: usize = 5;

/// A state is in transit if one wait moves this many bytes.
const TRANSIT_BYTES: u64 = 64 << 10;

/// The interval at which a closing node checks whether any live peer is left to wait for.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The outcome of a hand-over.
pub(super) struct HandOver {
    pub(super) result: Result<(), Error>,
    /// Names a member that may lack shared writes, if no member that stays is known to have them.
    pub(super) lacking: Option<String>,
}

/// The parts of a node that closing needs.
pub(super) struct Closing<'a> {
    pub(super) host: &'a Host,
    pub(super) control: &'a Control,
    pub(super) has_file: bool,
}

impl Closing<'_> {
    /// Hands over in the time that `close` has. Returns the [lacking](HandOver::lacking) member.
    pub(super) fn hand_over_for_close(&self) -> Option<String> {
        let moved = || self.control.stats().bytes_in + self.control.stats().bytes_out;
        let mut waits = 1;
        loop {
            let before = moved();
            let HandOver { result, lacking } = self.hand_over(CLOSE_TIMEOUT);
            let is_at_risk = lacking.is_some() || self.unreceived_writes() > 0;
            let is_in_transit = moved() >= before + TRANSIT_BYTES;
            let is_late = matches!(result, Err(Error::TimedOut(_))) || !self.control.has_searched();
            if !(is_at_risk && is_in_transit && is_late) || waits == MAX_WAITS {
                return lacking;
            }
            waits += 1;
        }
    }

    /// Waits until enough peers have received this host's state, or no live peer is left.
    pub(super) fn hand_over(&self, timeout: Duration) -> HandOver {
        // The wait covers only the state at its start, so a later write could be lost.
        self.host.refuse_writes();
        let counts = SharedCounts::of(self.host);
        let confirmed = self.wait_for_peers(counts.writes, timeout);
        let lacking = match confirmed {
            Ok(true) => None,
            _ => self.lacking_member(counts.changes),
        };
        HandOver { result: confirmed.map(drop), lacking }
    }

    /// Returns whether enough peers have confirmed the state, or `false` if no live peer is left.
    fn wait_for_peers(&self, writes: u64, timeout: Duration) -> Result<bool, Error> {
        let start = Instant::now();
        let mut waiting = self.host.begin_wait_seen(None, None)?;
        waiting.skips_suspects = true;
        // A short-lived program can close its node before it has discovered any peer.
        self.control.wait_discovery(writes, timeout);
        // Wait in short steps, because the last peer may leave meanwhile.
        while self.host.read(plasmid_core::Host::others_alive)? > 0 {
            let rest = timeout.saturating_sub(start.elapsed());
            if waiting.wait(Some(rest.min(POLL_INTERVAL)), false)? {
                if self.control.has_searched() {
                    self.control.note_received(writes);
                }
                return Ok(true);
            }
            if rest.is_zero() {
                return Err(waiting.timed_out()?);
            }
        }
        Ok(false)
    }

    /// Names a member that may still run, if no member has received the first `changes` shared
    /// changes. Peers that have left do not count, because they may not have passed them on.
    fn lacking_member(&self, changes: u64) -> Option<String> {
        let members = self.host.read(|host| {
            let others = host.view().participants().into_iter().filter(|one| one.id() != host.id());
            let present = others.filter(|one| one.status() == Status::Present);
            present.map(|one| (one.id().to_vec(), one.member_state())).collect::<Vec<_>>()
        });
        let members = members.ok()?;
        if changes == 0 || members.iter().any(|(id, _)| self.control.delivered_to(id) >= changes) {
            return None;
        }
        match members.iter().find(|(_, state)| *state != MemberState::Stopped) {
            Some((id, _)) => Some(format!("'{}'", id.escape_ascii())),
            None => self.control.silent_port().map(|port| format!("port {port} of this machine")),
        }
    }

    /// The number of this node's shared writes that no peer is known to have received.
    fn unreceived_writes(&self) -> u64 {
        self.host.shared_write_count().saturating_sub(self.control.received_writes())
    }

    /// Logs the last warnings, among them that of shared writes which die with this process.
    pub(super) fn warn_of_losses(&self, lacking: Option<String>) {
        let mut warnings = self.host.take_warnings();
        let loss = match self.unreceived_writes() {
            0 => lacking.map(|member| {
                format!(
                    "the node closes, but no member that stays is known to have the latest shared \
                     writes: {member} does not answer"
                )
            }),
            lost => {
                let what = if lost == 1 {
                    "a shared write".into()
                } else {
                    format!("{lost} shared writes")
                };
                let reason = self.control.explain_timeout();
                Some(format!(
                    "the node closes, but no other node is known to have received {what}: {reason}"
                ))
            }
        };
        let is_saved = || {
            let data_dir = self.host.node_parts().data_dir();
            data_dir.is_some_and(|dir| dir.save(self.host.lock()).is_ok())
        };
        let is_visitor = self.control.own_card.is_visitor;
        warnings.extend(loss.filter(|_| !self.has_file && !is_visitor && !is_saved()));
        for text in warnings {
            if !self.control.has_listener() && !log::log_enabled!(target: "plasmid", Level::Warn) {
                // Nobody reads the events of this node, and this is the last chance to be heard.
                show_warning(&text);
            }
            self.control.add_event(text, wall_clock());
        }
    }
}
