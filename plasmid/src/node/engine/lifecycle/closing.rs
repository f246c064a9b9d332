//! Decides how long a closing node waits for its peers, and warns of writes that may be lost.
//!
//! ```text
//! Running -> Pausing -> (Uploading) ---------------------------> Departing -> HandingOver -> Over
//!                              '---> Storing -> Delivering --------^
//! ```
//!
//! A node first lets an *upload* end, which is a backlog of its machine for the other machines. A
//! departure makes peers open new connections, and each of them would fetch that backlog again. A
//! node that was told a time by `leave` skips these steps.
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
//! | may lose something | [`HAND_OVER`], up to five times while a large state is in transit |
//!
//! The time for an upload counts towards those five.

pub(crate) mod outlook;

use std::ops::ControlFlow::{self, Break, Continue};
use std::time::Duration;

use crate::error::Error;
use crate::host::Host;
use crate::node::engine::context::{Command, Context, Urgency};
use crate::node::engine::io::Ending;
use crate::node::engine::lifecycle::closing::outlook::{ClosingView, Outlook, PeerOutlook, Stake};
use crate::node::engine::times::{GRACE, HAND_OVER, MOMENT, PROPAGATION};
use crate::receipts::goal::Goal;
use crate::receipts::quorum::Quorum;
use crate::wait::seen::WaitSeen;

const MAX_EXTENSIONS: u32 = 4;

#[derive(Debug, Default)]
enum ClosingState {
    #[default]
    Running,
    /// The last writes on this machine can begin an upload, which the gateway has yet to tell.
    Pausing {
        until: Duration,
    },
    /// The node waits for its upload, until another machine has confirmed.
    Uploading {
        seen: WaitSeen,
        since: Duration,
    },
    /// A sender of messages stores its last changes.
    Storing,
    /// The node waits for up to [`GRACE`], so that its messages spread while it is still a member.
    Delivering(Wait),
    /// The node announces its departure, and stores its last changes unless it has done so. A
    /// sender keeps the `extensions` of its first wait.
    Departing {
        extensions: u32,
    },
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
    /// For how long the node has waited for its upload.
    upload_time: Duration,
    next_at: Option<Duration>,
}

impl Closing {
    pub(crate) const fn has_begun(&self) -> bool {
        !matches!(self.state, ClosingState::Running)
    }

    /// Whether the node closes, and waits for no upload.
    pub(crate) const fn is_parting(&self) -> bool {
        use ClosingState::{Pausing, Running, Uploading};
        !matches!(self.state, Running | Pausing { .. } | Uploading { .. })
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
        } else if timeout.is_none() {
            let has_sibling = cx.roster.siblings().next().is_some();
            let has_remote = cx.roster.up().any(|member| !member.is_sibling);
            let pause = if has_sibling && has_remote { MOMENT } else { Duration::ZERO };
            self.state = ClosingState::Pausing { until: cx.now + pause };
        } else {
            self.timeout = timeout;
            self.store_last_changes(cx)?;
        }
        self.next_at = Some(Duration::ZERO);
        Ok(None)
    }

    /// Has the last changes stored. A node that is no sender of messages departs with them.
    fn store_last_changes(&mut self, cx: &mut Context) -> Result<(), Error> {
        self.store = cx.storage.next_request();
        let is_leaving = self.timeout.is_none() && !cx.storage.has_file();
        let is_sender = is_leaving && cx.host.read(plasmid_core::Host::has_messages)?;
        if is_sender {
            cx.host.lock().write(plasmid_core::Host::end_messages)?;
        }
        let state = if is_sender { ClosingState::Storing } else { depart(0, cx) };
        self.enter(state, cx);
        cx.ask(Command::Store);
        Ok(())
    }

    /// Takes the next step. Returns how closing has gone, once it is done.
    pub(crate) fn poll(
        &mut self,
        view: ClosingView<'_>,
        cx: &mut Context,
    ) -> Result<Option<Ending>, Error> {
        self.next_at = None;
        match self.state {
            ClosingState::Running | ClosingState::Over => {}
            ClosingState::Pausing { until } if cx.now < until => self.next_at = Some(until),
            ClosingState::Pausing { .. } if view.receipts.awaits_upload(cx.now) => {
                let quorum = Quorum { is_modest: true, ..Quorum::default().peers(1).machines(1) };
                let seen = cx.host.begin_wait(Goal::new(quorum));
                self.enter(ClosingState::Uploading { seen, since: cx.now }, cx);
            }
            ClosingState::Pausing { .. } => self.store_last_changes(cx)?,
            ClosingState::Uploading { ref seen, since } => {
                let is_missing = seen.confirmations()?.missing_machines > 0;
                if is_missing && view.receipts.awaits_upload(cx.now) {
                    self.next_at = Some(cx.now + PROPAGATION);
                } else {
                    self.upload_time = cx.now - since;
                    self.store_last_changes(cx)?;
                }
            }
            // Peers cannot get the last changes before they are stored.
            ClosingState::Storing | ClosingState::Departing { .. }
                if cx.storage.result(self.store).is_none() => {}
            ClosingState::Storing => {
                let wait = self.begin_wait(&Quorum::default().all_peers(), 0, cx)?;
                self.enter(ClosingState::Delivering(wait), cx);
            }
            ClosingState::Delivering(ref mut wait) => match wait.poll(Some(GRACE), view, cx)? {
                Continue(at) => self.next_at = Some(at),
                Break(_) => {
                    if wait.seen.confirmations()?.is_met() {
                        cx.host.lock().write(plasmid_core::Host::note_messages_delivered)?;
                    }
                    let departing = depart(wait.extensions, cx);
                    self.enter(departing, cx);
                }
            },
            ClosingState::Departing { extensions } => {
                let wait = self.begin_wait(&Quorum::default(), extensions, cx)?;
                self.enter(ClosingState::HandingOver(wait), cx);
            }
            ClosingState::HandingOver(ref mut wait) => match wait.poll(self.timeout, view, cx)? {
                Continue(at) => self.next_at = Some(at),
                Break(outlook) => {
                    return outlook.ending(&wait.seen, self.store, view, cx).map(Some);
                }
            },
        }
        Ok(None)
    }

    /// Records that the engine has sent its last bytes.
    pub(crate) fn end(&mut self) {
        self.state = ClosingState::Over;
    }

    fn begin_wait(&self, quorum: &Quorum, extensions: u32, cx: &Context) -> Result<Wait, Error> {
        let seen = ask_peers(cx.host, quorum)?;
        let spent = self.upload_time.div_duration_f64(HAND_OVER).ceil() as u32;
        let max_extensions = MAX_EXTENSIONS.saturating_sub(spent);
        Ok(Wait { seen, started_at: cx.now, extensions, max_extensions })
    }

    /// Switches to `state`, and asks to be polled again at once.
    fn enter(&mut self, state: ClosingState, cx: &Context) {
        self.state = state;
        self.next_at = Some(cx.now);
    }
}

fn depart(extensions: u32, cx: &mut Context) -> ClosingState {
    cx.ask(Command::Depart);
    ClosingState::Departing { extensions }
}

/// A wait for receipts.
#[derive(Debug)]
struct Wait {
    seen: WaitSeen,
    started_at: Duration,
    /// The number of further times that the node waits for [`HAND_OVER`].
    extensions: u32,
    max_extensions: u32,
}

impl Wait {
    /// Returns `Continue` with the deadline, or `Break` with the situation at the end of the wait.
    fn poll(
        &mut self,
        timeout: Option<Duration>,
        view: ClosingView<'_>,
        cx: &mut Context,
    ) -> Result<ControlFlow<Outlook, Duration>, Error> {
        let outlook = Outlook::new(&self.seen, view, cx)?;
        if outlook.is_outdated() {
            self.seen = ask_peers(cx.host, &self.seen.goal().quorum)?;
            return Ok(Continue(cx.now));
        }
        if outlook.peers == PeerOutlook::Parting {
            // `seen` asks only peers that stay, so compare states with the leaving ones here.
            cx.out.extend(cx.links.outbound().map(|link| Command::Round(link.id, Urgency::Paced)));
        }
        if outlook.stake >= Stake::Copies {
            self.extend_for_transfer(cx);
        }
        let patience = timeout.unwrap_or(match outlook.stake {
            Stake::Nothing => GRACE,
            _ => HAND_OVER * (1 + self.extensions),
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

    /// Waits for another [`HAND_OVER`] if a large state was in transit during the last one.
    fn extend_for_transfer(&mut self, cx: &Context) {
        let term_at = self.started_at + HAND_OVER * self.extensions;
        if term_at + HAND_OVER <= cx.now && cx.links.iter().any(|it| it.bulk_at >= term_at) {
            self.extensions = self.max_extensions.min(self.extensions + 1);
        }
    }
}

/// The machine of a closing node may end with it, so another machine should confirm its writes.
fn ask_peers(host: &Host, quorum: &Quorum) -> Result<WaitSeen, Error> {
    let machines =
        host.read(|it| usize::from(it.unexpired_write_count() > 0 || it.has_messages()))?;
    Ok(host.begin_wait(Goal::new(Quorum { machines, is_modest: true, ..quorum.clone() })))
}
