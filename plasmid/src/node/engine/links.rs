//! Owns the connections. It opens, feeds and closes them, and tells what happens as [`LinkEvent`]s.
//!
//! A command or a received message only marks its connection as *due*. The bytes are built when the
//! event loop asks for them, so other parts of the engine can still hold an answer back. A *round*
//! is one exchange that syncs two nodes. A *push* sends new changes between rounds.
//!
//! A node at its connection limit still answers, so that peers see it alive, the command `plasmid`
//! works, and a newcomer learns of other listeners. Once a second, it closes the surplus.

pub(super) mod lag;
pub(super) mod link;
mod window;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;

use plasmid_core::internal::{Control, Notice, Pusher, Source, Weight};
use plasmid_core::wire::ShortId;
use plasmid_core::{Mode, Rounds};

use crate::error::Error;
use crate::host::Host;
use crate::node::card::tag::Tag;
use crate::node::engine::io::{Action, Ends, LinkId};
use crate::node::engine::links::lag::Written;
use crate::node::engine::links::link::{CloseReason, Hold, Link, Sign};
use crate::node::engine::refusals;
use crate::node::engine::times::{BACKLOG, CALL, Deadline};
use crate::node::stats::Stats;
use crate::receipts::Position;
use crate::transport::stream_end::StreamEnd;

/// The maximum number of inbound connections that have brought no valid message, and so may come
/// from outside the cluster. Also the number by which `max_inbound` can briefly be exceeded.
const LOBBY: usize = 64;

/// How much a full node needs a connection. The first field counts most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Worth {
    /// Without this connection, the changes of all children of two listeners would take a detour.
    /// A child can use another listener instead.
    pub(super) joins_gateways: bool,
    /// The peer gets pushes.
    pub(super) is_routed: bool,
    /// The failure detector watches the peer.
    pub(super) is_watched: bool,
}

#[derive(Debug)]
pub(super) enum LinkEvent {
    /// An attempt to connect to `address` has failed after `time`.
    CallFailed {
        address: SocketAddr,
        error: io::Error,
        time: Duration,
    },
    /// A push has failed, and only a round can repair that.
    NeedsRound(LinkId),
    /// This node has sent peers away, because it accepts only so many.
    Full(usize),
    Changed(Arrival),
    Sign(LinkId, Sign),
    Closed(Box<Link>, CloseReason),
}

impl LinkEvent {
    /// Whether the event is plain traffic, which changes nothing about the connections.
    pub(super) const fn is_traffic(&self) -> bool {
        match self {
            LinkEvent::Sign(_, sign) => !matches!(
                sign,
                Sign::Opened | Sign::Pushable | Sign::Answered(_) | Sign::RoundEnded(_)
            ),
            other => matches!(other, LinkEvent::Changed(_)),
        }
    }
}

/// Changes that were new to the host.
#[derive(Clone, Copy, Debug)]
pub(super) struct Arrival {
    /// The peer that has brought them, if its connection carries pushes.
    pub(super) source: Option<ShortId>,
    pub(super) link: Option<LinkId>,
    pub(super) has_shared_key: bool,
    pub(super) is_by_round: bool,
}

/// An attempt to open a connection.
#[derive(Debug)]
struct Call {
    address: SocketAddr,
    started_at: Duration,
    deadline: Duration,
    is_unsealed: bool,
}

#[derive(Debug)]
pub(super) struct Links {
    host: Host,
    all: BTreeMap<LinkId, Link>,
    calls: BTreeMap<LinkId, Call>,
    /// An index of `all`: the ids of the members whose silence this node would notice.
    linked: BTreeSet<Vec<u8>>,
    due: VecDeque<LinkId>,
    events: VecDeque<LinkEvent>,
    actions: VecDeque<Action>,
    max_inbound: usize,
    last_id: LinkId,
    next_at: Duration,
    stats: Stats,
}

impl Links {
    pub(super) fn new(host: Host, max_inbound: usize) -> Self {
        Links {
            host,
            all: BTreeMap::new(),
            calls: BTreeMap::new(),
            linked: BTreeSet::new(),
            due: VecDeque::new(),
            events: VecDeque::new(),
            actions: VecDeque::new(),
            max_inbound,
            last_id: 0,
            next_at: Duration::MAX,
            stats: Stats::default(),
        }
    }

    pub(super) fn get(&self, id: LinkId) -> Option<&Link> {
        self.all.get(&id)
    }

    /// All connections, with the oldest first.
    pub(super) fn iter(&self) -> impl DoubleEndedIterator<Item = &Link> + Clone {
        self.all.values()
    }

    pub(super) fn outbound(&self) -> impl Iterator<Item = &Link> + Clone {
        self.iter().filter(|link| link.is_outbound())
    }

    fn inbound(&self) -> impl Iterator<Item = &Link> + Clone {
        self.iter().filter(|link| !link.is_outbound())
    }

    /// The connections on which this node can make a member answer.
    pub(super) fn with(&self, member: Tag) -> impl Iterator<Item = &Link> + Clone {
        self.iter().filter(move |link| link.tag() == Some(member) && link.can_ask())
    }

    /// The ids of the members with a connection on which this node would notice their silence.
    pub(super) const fn linked(&self) -> &BTreeSet<Vec<u8>> {
        &self.linked
    }

    /// The addresses of the calls that are under way.
    pub(super) fn calls(&self) -> impl Iterator<Item = SocketAddr> + Clone {
        self.calls.values().map(|call| call.address)
    }

    /// The addresses of the accepted calls that have not completed a round.
    pub(super) fn unanswered(&self) -> impl Iterator<Item = SocketAddr> + Clone {
        self.outbound().filter(|link| link.rounds() == 0).map(|link| link.address)
    }

    pub(super) fn stats(&self) -> Stats {
        Stats { peers: self.linked.len() as u64, ..self.stats }
    }

    pub(super) const fn next_at(&self) -> Duration {
        self.next_at
    }

    pub(super) fn next_event(&mut self) -> Option<LinkEvent> {
        self.events.pop_front()
    }

    pub(super) fn next_action(&mut self) -> Option<Action> {
        self.actions.pop_front()
    }

    /// Returns the next connection that has something to [transmit](Links::transmit).
    pub(super) fn next_due(&mut self) -> Option<LinkId> {
        self.due.pop_front()
    }

    pub(super) const fn new_id(&mut self) -> LinkId {
        self.last_id += 1;
        self.last_id
    }

    pub(super) fn call(&mut self, to: SocketAddr, time: Duration, now: Duration) {
        let id = self.new_id();
        let deadline = now + time;
        self.calls.insert(id, Call { address: to, started_at: now, deadline, is_unsealed: false });
        self.next_at = self.next_at.min(deadline);
        self.actions.push_back(Action::Connect(id, to));
    }

    pub(super) fn on_connect_failed(&mut self, id: LinkId, error: io::Error, now: Duration) {
        if let Some(Call { address, started_at, .. }) = self.calls.remove(&id) {
            self.events.push_back(LinkEvent::CallFailed { address, error, time: now - started_at });
        }
    }

    pub(super) fn on_connected(
        &mut self,
        id: LinkId,
        ends: Ends,
        now: Duration,
    ) -> Result<(), Error> {
        let Some(call) = self.calls.remove(&id) else { return Ok(()) };
        let mut end = self.host.create_stream(Rounds::Many, Mode::PushPull)?.end;
        if call.is_unsealed {
            end.endpoint.unseal();
        }
        self.add(id, end, call.address, ends, now)
    }

    /// `worth` is as for [`dismiss_surplus`](Links::dismiss_surplus).
    pub(super) fn on_accepted(
        &mut self,
        id: LinkId,
        ends: Ends,
        worth: impl Fn(&Link) -> Worth,
        now: Duration,
    ) -> Result<(), Error> {
        let is_full = |it: &Links| it.inbound().count() >= it.max_inbound.saturating_add(LOBBY);
        if is_full(self) {
            self.dismiss_surplus(worth, now);
        }
        let is_unknown = |link: &&Link| link.peer().is_none();
        let oldest = if self.inbound().filter(is_unknown).count() >= LOBBY {
            self.inbound().find(is_unknown)
        } else if is_full(self) {
            // Only a complete round proves a member, because anyone can replay a first message.
            self.inbound().find(|link| link.rounds() == 0)
        } else {
            None
        };
        if let Some(oldest) = oldest.map(|link| link.id) {
            self.remove(oldest, CloseReason::Abandoned);
        }
        self.add(id, self.host.exchange(Rounds::Many)?.end, ends.remote, ends, now)
    }

    fn add(
        &mut self,
        id: LinkId,
        mut end: StreamEnd,
        address: SocketAddr,
        ends: Ends,
        now: Duration,
    ) -> Result<(), Error> {
        end.enable_push()?;
        if let Some(pusher) = end.endpoint.pusher_mut() {
            pusher.offer_receipts();
            pusher.offer_flow_control();
        }
        self.events.push_back(LinkEvent::Sign(id, Sign::Opened));
        self.all.insert(id, Link::new(id, end, address, ends, now));
        Ok(())
    }

    /// Closes the inbound connections beyond the capacity: first those of the least `worth`, and of
    /// equal ones the newest.
    pub(super) fn dismiss_surplus(&mut self, worth: impl Fn(&Link) -> Worth, now: Duration) {
        let verified = self.inbound().filter(|link| link.rounds() > 0);
        let surplus = verified.clone().count().saturating_sub(self.max_inbound);
        if surplus == 0 {
            return;
        }
        let order = BTreeSet::from_iter(verified.map(|link| (worth(link), Reverse(link.id))));
        for (worth, Reverse(id)) in order.into_iter().take(surplus) {
            self.close(id, CloseReason::Parted { is_full: true, is_spare: !worth.is_routed }, now);
        }
        self.stats.dismissed += surplus as u64;
        self.events.push_back(LinkEvent::Full(self.max_inbound));
    }

    /// Passes received bytes to the host.
    pub(super) fn on_received(
        &mut self,
        id: LinkId,
        bytes: &[u8],
        now: Duration,
    ) -> Result<(), Error> {
        let Links { host, all, events, .. } = self;
        let Some(link) = all.get_mut(&id) else { return Ok(()) };
        if link.is_held(Hold::Download) {
            if !link.put_aside(bytes) {
                self.remove(id, CloseReason::Abandoned);
            }
            return Ok(());
        }
        self.stats.bytes_in += bytes.len() as u64;
        let is_first = link.peer().is_none();
        let could_watch = link.can_watch();
        let ticket = host.waiters().ticket();
        let before = host.read(|core| Position::of(core, ticket))?;
        let (arrivals, result) = link.receive(bytes, now);
        if arrivals.has_news {
            let has_shared_key = note_source(host, link, before)?;
            let source = link.short;
            let is_by_round = arrivals.has_round_news;
            let arrival = Arrival { source, link: Some(id), has_shared_key, is_by_round };
            events.push_back(LinkEvent::Changed(arrival));
        }
        if let Err(reason) = result {
            self.refuse(id, reason, bytes);
            return Ok(());
        }
        // A stranger must not hold an inbound connection open by trickling bytes.
        if link.peer().is_none() && !link.is_outbound() {
            return Ok(());
        }
        let mut tell = |sign| events.push_back(LinkEvent::Sign(id, sign));
        if link.read_signs(&arrivals, now, &mut tell) {
            self.due.push_back(id);
        }
        if is_first && link.peer().is_some() {
            tell(Sign::Introduced);
        }
        while let Some(control) = link.pusher_mut().and_then(Pusher::receive) {
            tell(Sign::Control(control, before));
        }
        // Count only rounds with members, because other peers have no state of their own.
        let is_complete = arrivals.round_ends.iter().any(|end| end.has_got_all);
        self.stats.rounds += u64::from(link.member().is_some() && is_complete);
        if link.can_watch() != could_watch
            && let Some(member) = link.member()
        {
            let member = member.to_vec();
            self.index(member);
        }
        Ok(())
    }

    /// Closes a connection whose `bytes` the host has not accepted.
    fn refuse(&mut self, id: LinkId, mut reason: CloseReason, bytes: &[u8]) {
        if let Some(ends) = self.get(id).filter(|link| !link.is_outbound()).map(|link| link.ends) {
            let mirrored = Ends { local: ends.remote, remote: ends.local };
            let own = self.outbound().find(|own| own.ends == mirrored).map(|link| link.id);
            let cluster = || self.host.read(|host| host.config().cluster.clone());
            if let Some(own) = own {
                reason = CloseReason::Own;
                self.remove(own, reason);
            } else if reason == CloseReason::Refused(plasmid_core::Error::Unsealed)
                && cluster().is_ok_and(|cluster| refusals::is_from_cluster(bytes, &cluster))
            {
                reason = CloseReason::LacksSecret;
            }
        }
        self.remove(id, reason);
    }

    /// Handles a connection that its other end has closed.
    pub(super) fn on_closed(&mut self, id: LinkId, now: Duration) {
        // A peer without a secret hangs up on an encrypted message. Retry unencrypted if allowed.
        let is_mute =
            |it: &&Link| it.is_outbound() && it.peer().is_none() && !it.end.endpoint.is_unsealed();
        let is_optional = |host: &plasmid_core::Host| {
            host.config().accept_unsealed && !host.config().secrets.is_empty()
        };
        let address = match self.get(id).filter(is_mute) {
            Some(link) if self.host.read(is_optional) == Ok(true) => link.address,
            _ => return self.remove(id, CloseReason::Disconnected),
        };
        self.remove(id, CloseReason::Abandoned);
        self.call(address, CALL, now);
        self.calls.entry(self.last_id).and_modify(|call| call.is_unsealed = true);
    }

    /// Stores a peer's routing information, or drops the connection if the peer announces its end.
    pub(super) fn on_notice(&mut self, id: LinkId, notice: Notice) {
        let Notice { is_full, is_spare, .. } = notice;
        if is_full || is_spare {
            self.remove(id, CloseReason::Parted { is_full, is_spare });
        } else if let Some(link) = self.all.get_mut(&id) {
            link.notice = Some(notice);
        }
    }

    pub(super) fn close(&mut self, id: LinkId, reason: CloseReason, now: Duration) {
        if let CloseReason::Parted { is_full, is_spare } = reason {
            let mut notice = Notice::default();
            notice.is_full = is_full;
            notice.is_spare = is_spare;
            self.send(id, Control::Notice(notice));
            // After an error, the engine stops at its next use of the host.
            let _ = self.transmit(id, |_, _| false, now);
        }
        self.remove(id, reason);
    }

    fn remove(&mut self, id: LinkId, reason: CloseReason) {
        let Some(link) = self.all.remove(&id) else { return };
        if let Some(member) = link.member() {
            self.index(member.to_vec());
        }
        self.actions.push_back(Action::Close(id));
        self.events.push_back(LinkEvent::Closed(Box::new(link), reason));
    }

    fn index(&mut self, member: Vec<u8>) {
        if self.iter().rev().any(|link| link.can_watch() && link.member() == Some(&member)) {
            self.linked.insert(member);
        } else {
            self.linked.remove(&member);
        }
    }

    /// Closes the connections and calls whose deadlines have passed.
    pub(super) fn poll(&mut self, now: Duration) {
        let calls = self.calls.iter().map(|(id, call)| (*id, call.deadline));
        let all = calls.chain(self.iter().map(|link| (link.id, link.deadline())));
        let mut deadline = Deadline::after(now);
        let late = Vec::from_iter(all.filter(|(_, at)| deadline.is_due(*at)).map(|(id, _)| id));
        self.next_at = deadline.next_at;
        for id in late {
            if self.calls.contains_key(&id) {
                self.actions.push_back(Action::Close(id));
            }
            self.on_connect_failed(id, ErrorKind::TimedOut.into(), now);
            self.remove(id, CloseReason::TimedOut);
        }
    }

    /// Extends all deadlines by a pause of this process. The answers may wait in the sockets.
    pub(super) fn on_paused(&mut self, pause: Duration, now: Duration) {
        self.calls.values_mut().for_each(|call| call.deadline += pause);
        self.all.values_mut().for_each(|link| link.postpone(pause, now));
    }

    /// Changes a connection, and makes it due.
    fn change(&mut self, id: LinkId, change: impl FnOnce(&mut Link)) {
        if let Some(link) = self.all.get_mut(&id) {
            change(link);
            self.due.push_back(id);
        }
    }

    pub(super) fn start_round(&mut self, id: LinkId, weight: Weight, now: Duration) {
        self.change(id, |link| link.start_round(weight, now));
        self.events.push_back(LinkEvent::Sign(id, Sign::Asked));
    }

    /// Asks the peer that has opened the connection to start a round.
    pub(super) fn ask_for_round(&mut self, id: LinkId) {
        self.change(id, |link| {
            if let Some(pusher) = link.pusher_mut() {
                pusher.ask_for_round();
            }
        });
    }

    pub(super) fn ping(&mut self, id: LinkId, now: Duration) {
        self.change(id, |link| link.ping(now));
        self.events.push_back(LinkEvent::Sign(id, Sign::Asked));
    }

    pub(super) fn send(&mut self, id: LinkId, control: Control) {
        let pusher = self.all.get_mut(&id).and_then(|link| link.pusher_mut());
        if let Some(pusher) = pusher
            && pusher.send(control)
        {
            self.due.push_back(id);
        }
    }

    /// Tells all peers this node's lag, and since when it has been cut off. `upstream` returns the
    /// oldest change that is on its way to this node, and will then go on to a peer.
    pub(super) fn tell_lag(
        &mut self,
        lag: Duration,
        cut_off_at: Option<Written>,
        upstream: impl Fn(&Link) -> Option<Written>,
    ) {
        // A visitor relies on this node to pass its writes on, so its backlog is theirs too.
        let has_more = self.iter().any(Link::has_more);
        for link in self.all.values_mut() {
            link.outgoing.upstream = upstream(link);
            link.outgoing.cut_off_at = cut_off_at;
            let lag = if link.is_visitor && has_more { lag.max(2 * BACKLOG) } else { lag };
            if let Some(pusher) = link.pusher_mut()
                && pusher.set_lag(lag.as_millis() as u64)
            {
                self.due.push_back(link.id);
            }
        }
    }

    /// Sets whether a round declines the rest, if its next message omits updates.
    pub(super) fn set_declining(&mut self, id: LinkId, declines: bool) {
        if let Some(pusher) = self.all.get_mut(&id).and_then(Link::pusher_mut) {
            pusher.set_declining(declines);
        }
    }

    /// Starts the pushes on a connection whose peer has not been offered the whole state yet. They
    /// carry the changes since the start of its round, or else `all`. Returns whether they start.
    pub(super) fn start_pushes(&mut self, id: LinkId, all: bool) -> Result<bool, Error> {
        let Some(pusher) = self.all.get_mut(&id).and_then(Link::pusher_mut) else {
            return Ok(false);
        };
        self.host.read(|host| pusher.start(host, all))
    }

    /// Pushes on a new route. `skips` omits the changes so far, which arrive another way.
    pub(super) fn route(&mut self, id: LinkId, skips: bool) -> Result<(), Error> {
        self.due.push_back(id);
        if skips
            && let Some(link) = self.all.get_mut(&id)
            && link.notice.is_some()
            && let Some(pusher) = link.pusher_mut()
        {
            self.host.read(|it| pusher.skip(it))?;
        }
        Ok(())
    }

    /// Gives up pushing the backlog of a connection with another machine. A round can bring it.
    pub(super) fn drop_backlog(&mut self, id: LinkId) -> Result<(), Error> {
        if let Some(link) = self.all.get_mut(&id)
            && link.has_more()
            && !link.ends.is_local()
            && let Some(pusher) = link.pusher_mut()
        {
            self.host.read(|it| pusher.skip_all(it))?;
            self.due.push_back(id);
        }
        Ok(())
    }

    /// Records that the peer holds all that this host had at the moment `position`.
    pub(super) fn confirm(&mut self, id: LinkId, position: Position) -> Result<(), Error> {
        let Some(link) = self.all.get_mut(&id) else { return Ok(()) };
        link.end.delivery.decide(&self.host, position, &[])
    }

    pub(super) fn hold(&mut self, id: LinkId, hold: Hold) {
        self.all.entry(id).and_modify(|link| link.hold(hold));
    }

    /// Lets a connection go on, and reads the bytes that have waited meanwhile.
    pub(super) fn release(&mut self, id: LinkId, hold: Hold, now: Duration) -> Result<(), Error> {
        let mut unread = Vec::new();
        self.change(id, |link| unread = link.release(hold, now));
        if unread.is_empty() { Ok(()) } else { self.on_received(id, &unread, now) }
    }

    /// Sends what waits on a connection, unless something holds it. `wants` says whether a peer
    /// gets the changes from a source. Returns the peer if further changes can follow at once.
    pub(super) fn transmit(
        &mut self,
        id: LinkId,
        wants: impl Fn(ShortId, Source) -> bool,
        now: Duration,
    ) -> Result<Option<ShortId>, Error> {
        let Some(link) = self.all.get_mut(&id).filter(|it| it.can_send()) else { return Ok(None) };
        let peer = link.short;
        let (bytes, has_more) = link.transmit(|it| peer.is_some_and(|to| wants(to, it)), now)?;
        if link.is_outbound() && link.pusher_mut().is_some_and(Pusher::take_need_for_round) {
            self.events.push_back(LinkEvent::NeedsRound(id));
        }
        self.stats.bytes_out += bytes.len() as u64;
        if !bytes.is_empty() {
            self.actions.push_back(Action::Send(id, bytes));
        }
        Ok(if has_more { peer } else { None })
    }
}

/// Records it if the peer has brought a shared key since the host was at `before`.
fn note_source(host: &Host, link: &Link, before: Position) -> Result<bool, Error> {
    host.read(|core| {
        // Each write of this node adds at most one change.
        let own = core.shared_write_count() - before.writes;
        let is_received = core.shared_change_count() - before.changes > own;
        if is_received && let Some(peer) = link.peer() {
            host.receipts().note_source(core, peer, core.shared_change_count());
        }
        is_received
    })
}
