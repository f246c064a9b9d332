//! Decides how long a closing node waits for its peers, and warns of writes that may be lost.
//!
//! ```text
//! Running ---------------------------> Departing -> HandingOver -> Over
//!    '---> Storing -> Delivering --------^
//! ```
//!
//! A node that has sent its program's messages takes the lower path, and first waits briefly for
//! all members. Only if all confirm may a later node take its id, and so replace its map.
//!
//! The node waits for *receipts*, by which peers confirm that they hold its state. If it has
//! written shared keys or messages, one must come from another machine. The node is done when
//! enough peers have answered or none is left. Otherwise it gives up after:
//!
//! | An end now would | No peer answers | Data keeps moving |
//! |---|---|---|
//! | lose nothing | [`GRACE`] | [`GRACE`] |
//! | leave data on this machine only | [`HAND_OVER`] | [`LONG_HAND_OVER`] |
//! | lose data | [`HAND_OVER`] | [`MAX_HAND_OVER`] |
//!
//! A time that the program gives to `leave` replaces all of these. A closing node
//! [declines](crate::node::engine::fetches) downloads, so only its own data can keep it waiting.

pub(crate) mod outlook;

use std::ops::ControlFlow::{self, Break, Continue};
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::io::Ending;
use crate::node::engine::lifecycle::closing::outlook::{ClosingView, Outlook, PeerOutlook, Stake};
use crate::node::engine::times::{
    GRACE, HAND_OVER, HAND_OVER_STALL, LONG_HAND_OVER, MAX_HAND_OVER, TICK,
};
use crate::receipts::goal::Goal;
use crate::receipts::quorum::Quorum;
use crate::wait::seen::WaitSeen;

#[derive(Debug, Default)]
enum ClosingState {
    #[default]
    Running,
    /// A sender of messages stores its last changes.
    Storing,
    /// The node waits for up to [`GRACE`], so that its messages spread while it is still a member.
    Delivering(Wait),
    /// The node announces its departure, and stores its last changes unless it has done so.
    Departing,
    /// The node waits until peers have its state, which includes the departure.
    HandingOver(Wait),
    Over,
}

#[derive(Debug, Default)]
pub(crate) struct Closing {
    state: ClosingState,
    /// The number of the storage request that covers the node's last changes.
    store: u64,
    /// The longest wait for peers, if the program has set one.
    timeout: Option<Duration>,
    next_at: Option<Duration>,
}

impl Closing {
    pub(crate) const fn has_begun(&self) -> bool {
        !matches!(self.state, ClosingState::Running)
    }

    pub(crate) const fn is_over(&self) -> bool {
        matches!(self.state, ClosingState::Over)
    }

    pub(crate) fn next_at(&self) -> Duration {
        self.next_at.unwrap_or(Duration::MAX)
    }

    /// Handles a request to close. A further one can only shorten a time that the program has set.
    /// Returns the ending of a node that ends at once.
    pub(crate) fn begin(
        &mut self,
        timeout: Option<Duration>,
        cx: &mut Context,
    ) -> Result<Option<Ending>, Error> {
        if self.has_begun() {
            self.timeout = self.timeout.map(|own| own.min(timeout.unwrap_or(HAND_OVER)));
        } else if cx.card.is_none() || cx.host.check_open().is_err() {
            // A non-member has no departure to announce, and waits for its writes by itself.
            return Ok(Some(Ending::default()));
        } else {
            self.store = cx.storage.next_request();
            self.timeout = timeout;
            let is_leaving = timeout.is_none() && !cx.storage.has_file();
            let is_sender = is_leaving && cx.host.read(plasmid_core::Host::has_messages)?;
            if is_sender {
                cx.host.lock().write(plasmid_core::Host::end_messages)?;
            }
            self.state = if is_sender { ClosingState::Storing } else { depart(cx) };
            cx.ask(Command::Store);
        }
        self.next_at = Some(Duration::ZERO);
        Ok(None)
    }

    /// Leaves a pause of this process out of the wait, unless the program has set its time.
    pub(crate) fn on_paused(&mut self, pause: Duration) {
        if self.timeout.is_none()
            && let ClosingState::HandingOver(wait) = &mut self.state
        {
            wait.started_at += pause;
            wait.moved_at = wait.moved_at.map(|at| at + pause);
        }
    }

    /// Takes the next step. Returns how closing has gone, once it is done.
    pub(crate) fn poll(
        &mut self,
        view: ClosingView<'_>,
        cx: &mut Context,
    ) -> Result<Option<Ending>, Error> {
        self.next_at = None;
        let storage = cx.storage;
        let is_saved =
            storage.has_file() || storage.has_disk() && storage.result(self.store) == Some(true);
        match self.state {
            ClosingState::Running | ClosingState::Over => {}
            // Peers cannot get the last changes before they are stored.
            ClosingState::Storing | ClosingState::Departing
                if cx.storage.result(self.store).is_none() => {}
            ClosingState::Storing => self.enter(
                ClosingState::Delivering(Wait::begin(Quorum::default().all_peers(), cx)?),
                cx,
            ),
            ClosingState::Delivering(ref mut wait) => {
                match wait.poll(Some(GRACE), is_saved, view, cx)? {
                    Continue(at) => self.next_at = Some(at),
                    Break(_) => {
                        if wait.seen.confirmations()?.is_met() {
                            cx.host.lock().write(plasmid_core::Host::note_messages_delivered)?;
                        }
                        let departing = depart(cx);
                        self.enter(departing, cx);
                    }
                }
            }
            ClosingState::Departing => {
                self.enter(ClosingState::HandingOver(Wait::begin(Quorum::default(), cx)?), cx)
            }
            ClosingState::HandingOver(ref mut wait) => {
                match wait.poll(self.timeout, is_saved, view, cx)? {
                    Continue(at) => self.next_at = Some(at),
                    Break(outlook) => {
                        return outlook.ending(&wait.seen, view, cx).map(Some);
                    }
                }
            }
        }
        Ok(None)
    }

    /// Records that the engine has sent its last bytes.
    pub(crate) fn end(&mut self) {
        self.state = ClosingState::Over;
    }

    /// Switches to `state`, and asks to be polled again at once.
    fn enter(&mut self, state: ClosingState, cx: &Context) {
        self.state = state;
        self.next_at = Some(cx.now);
    }
}

fn depart(cx: &mut Context) -> ClosingState {
    cx.ask(Command::Depart);
    ClosingState::Departing
}

/// A wait for receipts.
#[derive(Debug)]
struct Wait {
    seen: WaitSeen,
    started_at: Duration,
    /// The last time at which a peer has sent something while it owed its receipt.
    moved_at: Option<Duration>,
    has_logged: bool,
}

impl Wait {
    fn begin(quorum: Quorum, cx: &Context) -> Result<Self, Error> {
        let seen = ask_peers(cx.host, &quorum)?;
        Ok(Wait { seen, started_at: cx.now, moved_at: None, has_logged: false })
    }

    /// Returns `Continue` with the deadline, or `Break` with the situation at the end of the wait.
    fn poll(
        &mut self,
        timeout: Option<Duration>,
        is_saved: bool,
        view: ClosingView<'_>,
        cx: &mut Context,
    ) -> Result<ControlFlow<Outlook, Duration>, Error> {
        let outlook = Outlook::new(&self.seen, is_saved, view, cx)?;
        if outlook.is_outdated() {
            self.seen = ask_peers(cx.host, &self.seen.goal().quorum)?;
            return Ok(Continue(cx.now));
        }
        if outlook.peers == PeerOutlook::Parting {
            // `seen` asks only peers that stay, so compare states with the leaving ones here.
            cx.out.extend(cx.links.outbound().map(|link| Command::Round(link.id, Urgency::Paced)));
        }
        cx.out.extend(outlook.untried.iter().copied().map(Command::Redial));
        self.watch_peers(view, cx);
        let patience = timeout.unwrap_or_else(|| self.patience(outlook.stake, cx));
        let is_searching = outlook.needs_more_peers(view.search);
        let deadline = self.started_at.saturating_add(match outlook.peers {
            PeerOutlook::Silent | PeerOutlook::AnsweredNearby => patience,
            // A slow end delays a restart, and the disk keeps the writes. So the time to find the
            // cluster counts from the start of the node, not from the start of this wait.
            _ if is_searching && timeout.is_none() && cx.storage.has_disk() => {
                patience.saturating_sub(self.started_at).max(GRACE)
            }
            _ if is_searching => patience,
            PeerOutlook::Parting => patience.min(GRACE),
            PeerOutlook::Answered | PeerOutlook::Gone => Duration::ZERO,
        });
        Ok(if cx.now < deadline { Continue(deadline) } else { Break(outlook) })
    }

    /// Notes whether data is moving: whether the peers that owe a receipt still send anything. Such
    /// a peer acknowledges what it reads, and answers pings while it gets the data from elsewhere.
    fn watch_peers(&mut self, view: ClosingView<'_>, cx: &mut Context) {
        // Most peers answer at once, which says nothing about the others.
        if cx.now < self.started_at + TICK {
            return;
        }
        for link in cx.links.iter() {
            if view.receipts.is_asking(link.id) || link.rounds() == 0 {
                let last_at = link.received.map(|it| it.last_at);
                self.moved_at = self.moved_at.max(last_at.filter(|at| *at >= self.started_at));
            }
            if view.receipts.is_asking(link.id) && link.short.is_some() {
                cx.ask(Command::Test(link.id, TICK));
            }
        }
    }

    /// The time from the start of the wait until its end, by the table above.
    fn patience(&mut self, stake: Stake, cx: &mut Context) -> Duration {
        let limit = match stake {
            Stake::Nothing => GRACE,
            Stake::Copies => LONG_HAND_OVER,
            Stake::Loss => MAX_HAND_OVER,
        };
        let ends_at = self.moved_at.map_or(self.started_at + HAND_OVER, |at| at + HAND_OVER_STALL);
        let patience = limit.min(ends_at.saturating_sub(self.started_at));
        let waited = cx.now.saturating_sub(self.started_at);
        // A supervisor may kill the process before the final warning.
        if (LONG_HAND_OVER..patience).contains(&waited) && !self.has_logged {
            self.has_logged = true;
            let text = format!(
                "the close goes on for up to {} s, as writes that would be lost are in transit",
                MAX_HAND_OVER.as_secs()
            );
            cx.ask(Command::Log(text.into()));
        }
        patience
    }
}

/// The machine of a closing node may end with it, so another machine should confirm its writes.
fn ask_peers(host: &Host, quorum: &Quorum) -> Result<WaitSeen, Error> {
    let machines =
        host.read(|it| usize::from(it.unexpired_write_count() > 0 || it.has_messages()))?;
    Ok(host.begin_wait(Goal::new(Quorum { machines, is_modest: true, ..quorum.clone() })))
}
