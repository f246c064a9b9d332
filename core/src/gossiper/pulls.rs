//! Decides when a pull starts. Two pulls would fetch the same updates, so a further one starts only
//! if all others are much slower.

use alloc::vec::Vec;

use crate::gossiper::arrival::ReceivedMessage;
use crate::gossiper::call::{Call, Callee, Purpose};
use crate::gossiper::calls::Calls;
use crate::gossiper::channels::Channels;
use crate::gossiper::config::{Pace, transmission_ms};
use crate::gossiper::members::Members;
use crate::round::packing::MAX_AMPLIFICATION;
use crate::wire::short::ShortId;

/// The most pulls that run at a time, and the most that wait.
const MAX_PULLS: usize = 8;

/// A pull is slow if it needs this many round trips to another peer, and the margin. A host that is
/// still loading the state is more patient, because a further pull could fetch all of that again.
const SLOW_TRIPS: u64 = 2;
const SLOW_TRIPS_WHILE_LOADING: u64 = 16;
const SLOW_MARGIN_MS: u64 = 10;

/// How to get more updates from the sender of a message.
pub(super) enum Repeat {
    /// By a pull, as soon as one may start.
    Pull(Callee),
    /// By a single datagram of a limited size to the source, which can be forged.
    InPlaceOfReply(Callee, Purpose),
}

pub(super) fn repeat(arrival: &ReceivedMessage<'_>, members: &Members, pace: &Pace) -> Repeat {
    let peer = arrival.message.sender.short;
    // Keep to the called address, unless the member is known to answer at its own.
    if let Some(Call { callee, .. }) = &arrival.call {
        let route = members.route(peer);
        if route.is_none_or(|it| it.address() != callee.address && it.answered_at().is_none()) {
            return Repeat::Pull(Callee::stranger(callee.address.clone(), pace));
        }
    }
    if let Some(member) = members.callee(peer) {
        return Repeat::Pull(member);
    }
    let has_room_for_syn = MAX_AMPLIFICATION * arrival.len >= pace.budget;
    let purpose = if has_room_for_syn { Purpose::Once } else { Purpose::Challenge };
    Repeat::InPlaceOfReply(Callee::stranger(arrival.source.into(), pace), purpose)
}

/// The pulls that are under way, in datagrams or on channels.
pub(super) struct Running<'a> {
    pub(super) pace: Pace,
    pub(super) calls: &'a Calls,
    pub(super) channels: &'a Channels,
    pub(super) is_ready: bool,
    pub(super) now: u64,
}

impl Running<'_> {
    /// Whether a pull may start from a peer whose round trip takes `trip_ms`.
    pub(super) fn admit(&self, peer: Option<ShortId>, trip_ms: u64) -> bool {
        self.admit_beside(self.calls.pull_delays_ms(self.now, |_| true), peer, trip_ms)
    }

    /// Whether a pull may start on a channel, which takes the place of a call to the same peer.
    pub(super) fn admit_channel(&self, peer: ShortId, trip_ms: u64) -> bool {
        let is_other = |callee: &Callee| callee.member != Some(peer);
        self.admit_beside(self.calls.pull_delays_ms(self.now, is_other), Some(peer), trip_ms)
    }

    /// `calls` has the delays of the pulls in datagrams that would go on.
    fn admit_beside(
        &self,
        calls: impl Iterator<Item = u64>,
        peer: Option<ShortId>,
        trip_ms: u64,
    ) -> bool {
        let delays_ms = Vec::from_iter(calls.chain(self.channels.pull_delays_ms(self.now)));
        let trips = if self.is_ready { SLOW_TRIPS } else { SLOW_TRIPS_WHILE_LOADING };
        // This host's own link delays each pull alike, by a full datagram in each direction.
        let trip_ms = trip_ms + 2 * transmission_ms(self.pace.budget, self.pace.bytes_per_second);
        delays_ms.len() < MAX_PULLS
            && delays_ms.iter().all(|ms| *ms > trips * trip_ms + SLOW_MARGIN_MS)
            && !peer.is_some_and(|peer| self.channels.is_receiving_from(peer))
    }
}

/// The peers with more updates that wait for the end of another pull, oldest first.
#[derive(Debug, Default)]
pub(super) struct Waiting(Vec<PullSource>);

#[derive(Debug)]
struct PullSource {
    callee: Callee,
    /// The round trip by which its pull will be admitted.
    trip_ms: u64,
    /// Whether it has told of updates that no running pull is likely to bring.
    has_news: bool,
}

impl Waiting {
    /// The round trip to `callee` counts as at least `min_trip_ms`.
    pub(super) fn add(&mut self, callee: Callee, min_trip_ms: u64, has_news: bool) {
        let earlier = self.0.extract_if(.., |it| it.callee.address == callee.address).next();
        let has_news = has_news || earlier.is_some_and(|it| it.has_news);
        if self.0.len() == MAX_PULLS {
            self.0.remove(0);
        }
        let trip_ms = callee.trip_ms.max(min_trip_ms);
        self.0.push(PullSource { callee, trip_ms, has_news });
    }

    /// Takes a peer off the list. Call this when a transfer from that peer starts.
    pub(super) fn remove(&mut self, peer: ShortId) {
        self.0.retain(|it| it.callee.member != Some(peer));
    }

    pub(super) fn has_news(&self) -> bool {
        self.0.iter().any(|it| it.has_news)
    }

    /// The position of the first peer from which a pull may start.
    pub(super) fn first_admitted(&self, running: &Running<'_>) -> Option<usize> {
        self.0.iter().position(|it| running.admit(it.callee.member, it.trip_ms))
    }

    pub(super) fn take(&mut self, at: usize) -> Callee {
        self.0.remove(at).callee
    }
}
