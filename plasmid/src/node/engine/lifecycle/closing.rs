//! Decides how long a closing node waits for its peers, and warns of writes that may be lost.
//!
//! ```text
//! Running ---------------------------> Departing -> HandingOver -> Over
//!    '---> Storing -> Delivering --------^
//! ```
//!
//! A node that has sent its program's messages takes the lower path, and first waits briefly for
//! all members. Only if all confirm may a later node take its id, and so replace its map. The wait
//! also helps an earlier release, which drops the messages of a member that leaves.
//!
//! The node waits for *receipts*, by which peers confirm that they hold its state. If it has
//! written shared keys or messages, one must come from another machine. The node is done when
//! enough peers have answered or none is left. Otherwise it gives up after:
//!
//! | The node | Time |
//! |---|---|
//! | was told a time by `leave` | that time |
//! | has nothing to lose, and has sent its departure | [`GRACE`] |
//! | ends together with all its peers, and still compares its state with one | [`GRACE`] |
//! | may lose something | [`HAND_OVER`] |
//! | may lose something, and a large state is in transit | [`LONG_HAND_OVER`] |
//! | would warn of a loss, and a large state is in transit | [`MAX_HAND_OVER`] |

pub(crate) mod outlook;

use std::ops::ControlFlow::{self, Break, Continue};
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::io::Ending;
use crate::node::engine::lifecycle::closing::outlook::{ClosingView, Outlook, PeerOutlook, Stake};
use crate::node::engine::links::link::Link;
use crate::node::engine::times::{GRACE, HAND_OVER, LONG_HAND_OVER, MAX_HAND_OVER};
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
    /// The time that the node waits if it may lose something. It grows in steps of [`HAND_OVER`].
    patience: Duration,
}

impl Wait {
    fn begin(quorum: Quorum, cx: &Context) -> Result<Self, Error> {
        Ok(Wait { seen: ask_peers(cx.host, &quorum)?, started_at: cx.now, patience: HAND_OVER })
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
        if timeout.is_none() && outlook.stake >= Stake::Copies && self.is_cut_short(view, cx) {
            self.extend(&outlook.losses(view, cx)?, cx);
        }
        let patience = timeout.unwrap_or(match outlook.stake {
            Stake::Nothing => GRACE,
            _ => self.patience,
        });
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

    /// Whether the time is over, although a large state was in transit a moment ago.
    fn is_cut_short(&self, view: ClosingView<'_>, cx: &Context) -> bool {
        let ends_at = self.started_at + self.patience;
        // A full link can starve a connection for seconds, so a long wait allows a longer pause.
        let since = ends_at - HAND_OVER.max(self.patience / 5);
        // The end of a transfer can wait in the kernel, and a question behind it. Its peer then
        // shows that it is receiving, but does not answer.
        let is_draining = |it: &Link| view.receipts.is_asking(it.id) && it.is_heard_since(since);
        ends_at <= cx.now
            && cx.links.iter().any(|link| link.has_transferred_since(since) || is_draining(link))
    }

    /// Waits for another [`HAND_OVER`], up to a limit. An end now would cause the `losses`.
    fn extend(&mut self, losses: &[String], cx: &mut Context) {
        let limit = if losses.is_empty() { LONG_HAND_OVER } else { MAX_HAND_OVER };
        if self.patience >= limit {
            return;
        }
        if self.patience == LONG_HAND_OVER {
            // A supervisor may kill the process before the final warning.
            let text = format!(
                "the close goes on while data is in transit, for up to {} s, because {}",
                MAX_HAND_OVER.as_secs(),
                losses.join(", and ")
            );
            cx.ask(Command::Log(text.into()));
        }
        self.patience += HAND_OVER;
    }
}

/// The machine of a closing node may end with it, so another machine should confirm its writes.
fn ask_peers(host: &Host, quorum: &Quorum) -> Result<WaitSeen, Error> {
    let machines =
        host.read(|it| usize::from(it.unexpired_write_count() > 0 || it.has_messages()))?;
    Ok(host.begin_wait(Goal::new(Quorum { machines, is_modest: true, ..quorum.clone() })))
}
