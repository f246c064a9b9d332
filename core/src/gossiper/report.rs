//! What a gossiper tells its program: its members, its channels, its numbers and its problems.

use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::time::Duration;

use crate::gossiper::card::Card;
use crate::gossiper::channels::Channels;
use crate::gossiper::config::Pace;
use crate::gossiper::connections::Connection;
use crate::gossiper::detector::Detector;
use crate::gossiper::freshness::Freshness;
use crate::gossiper::members::Members;
use crate::gossiper::readiness::Readiness;
use crate::gossiper::seeds::Seeds;
use crate::gossiper::transfer::Goal;
use crate::ground::membership::{MemberState, Status};
use crate::host::Host;
use crate::maps::participant::Participant;
use crate::monitoring::limits::limit_disagreements;
use crate::monitoring::metrics::{Carrier, HostSample, Sample};
use crate::warnings::warning::Warning;
use crate::wire::call::StartStage;
use crate::wire::short::ShortId;

/// For how long an incident, such as a refused datagram, counts as a problem.
const INCIDENT_MS: u64 = 120_000;

/// A member of the cluster, as returned by [`Gossiper::members`](crate::Gossiper::members).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct GossiperMember {
    /// The id of the member.
    pub id: Vec<u8>,
    /// Whether the member is alive.
    pub state: MemberState,
    /// The address at which this host calls the member. `None` for a member without a gossiper.
    pub address: Option<Vec<u8>>,
    /// The version of plasmid that the member runs, such as `0.2.0`. `None` if it publishes none.
    pub version: Option<String>,
    /// The ids of the members that watch this one for those that cannot call it.
    pub relays: Vec<Vec<u8>>,
    /// The time since the member has last answered this host. `None` if it never has.
    pub last_answer: Option<Duration>,
    /// The round trip of that answer.
    pub round_trip: Option<Duration>,
}

/// An open channel: a reliable stream for a round that does not fit into datagrams.
#[derive(Debug)]
pub struct ChannelReport {
    /// The id of the peer, if it is known.
    pub peer: Option<Vec<u8>>,
    /// The address of the peer.
    pub address: Vec<u8>,
    /// `pull` or `confirm` if this host has opened the channel, and otherwise `serve`.
    pub purpose: &'static str,
    /// The time since the channel was opened.
    pub age_ms: u64,
    /// The time since its last packet has arrived.
    pub silence_ms: u64,
}

/// What a gossiper has sent and received since its start.
#[derive(Debug, Default)]
pub(super) struct Traffic {
    /// The rounds of this host that a peer has answered.
    pub(super) rounds: u64,
    pub(super) bytes_in: u64,
    pub(super) bytes_out: u64,
    pub(super) datagrams_in: u64,
    pub(super) datagrams_out: u64,
}

/// The parts of a gossiper that its reports read.
pub(crate) struct Reporter<'a> {
    pub(super) host: &'a Host,
    pub(super) pace: &'a Pace,
    pub(super) members: &'a Members,
    pub(super) detector: &'a Detector,
    pub(super) seeds: &'a Seeds,
    pub(super) channels: &'a Channels,
    pub(super) readiness: &'a Readiness,
    pub(super) freshness: &'a Freshness,
    pub(super) traffic: &'a Traffic,
    pub(super) now: u64,
}

impl Reporter<'_> {
    pub(super) fn members(&self) -> Vec<GossiperMember> {
        let all = self.host.view().participants();
        all.iter().filter(|it| it.status() == Status::Present).map(|it| self.member(it)).collect()
    }

    fn member(&self, participant: &Participant<'_>) -> GossiperMember {
        let card = participant.card().and_then(Card::parse);
        let relays = card.iter().flat_map(|card| &card.relays);
        let relays = relays.filter_map(|relay| self.id(*relay)).collect();
        let known = self.members.get(self.host.view().env.short(participant.id()));
        let address = match known {
            Some(it) if !it.route.address().is_empty() => Some(it.route.address().into()),
            _ => card.map(|card| card.address),
        };
        let answer = known.and_then(|it| Some((it.answered_at?, it.route.trip_ms())));
        GossiperMember {
            id: participant.id().into(),
            state: participant.member_state(),
            address,
            version: participant.library_version().map(String::from),
            relays,
            last_answer: answer.map(|(at, _)| Duration::from_millis(self.now - at)),
            round_trip: answer.map(|(_, trip_ms)| Duration::from_millis(trip_ms)),
        }
    }

    pub(crate) fn channels(&self) -> Vec<ChannelReport> {
        let describe = |Connection { path, channel, transfer, .. }: &Connection| ChannelReport {
            peer: transfer.peer().and_then(|peer| self.id(peer)),
            address: path.address.clone(),
            purpose: match transfer.goal() {
                Some(Goal::Pull) => "pull",
                Some(Goal::Confirm(_)) => "confirm",
                None => "serve",
            },
            age_ms: self.now - channel.started_at(),
            silence_ms: channel.silence_ms(self.now),
        };
        self.channels.all().map(describe).collect()
    }

    pub(crate) fn sample(&self) -> Sample {
        let Traffic { rounds, bytes_in, bytes_out, datagrams_in, datagrams_out } = *self.traffic;
        let opened = self.channels.all().filter(|it| it.transfer.goal().is_some()).count();
        Sample {
            carrier: Carrier::Gossiper,
            host: HostSample::of(self.host),
            verdicts: self.detector.verdicts,
            refuted_reports: self.detector.refuted,
            is_loading: self.readiness.stage() == StartStage::Loading,
            behind_seconds: self.freshness.behind_ms(self.channels.oldest_pull(), self.now) / 1000,
            failing_seeds: self.seeds.failing(self.pace, self.now).count() as u64,
            problems: self.problems().len() as u64,
            rounds,
            bytes_in,
            bytes_out,
            datagrams_in,
            datagrams_out,
            channels_opened: opened as u64,
            channels_accepted: (self.channels.all().count() - opened) as u64,
            ..Sample::default()
        }
    }

    pub(super) fn problems(&self) -> Vec<String> {
        let silent = self.seeds.silent(self.pace, self.now);
        let mut warnings =
            Vec::from_iter(silent.map(|it| Warning::SilentSeed { address: it.into() }));
        if self.readiness.is_late(self.now) {
            warnings.push(Warning::NotReady);
        }
        if self.members.have_all_failed() {
            warnings.push(Warning::Alone);
        }
        warnings.extend(self.slow_links());
        for (age_ms, warning) in self.host.last_warnings() {
            if warning.is_incident() && age_ms < INCIDENT_MS {
                warnings.push(warning.clone());
            }
        }
        let mut problems = self.host.problems();
        problems.extend(warnings.iter().map(Warning::to_string));
        // A gossiper of 0.1.5 publishes neither its version nor its limits.
        let lists_limits = |it: &Participant<'_>| it.library_version().is_some();
        problems.extend(limit_disagreements(self.host.view(), lists_limits));
        problems
    }

    /// The warning about the links that are too slow, to this host or to a live member.
    pub(super) fn slow_links(&self) -> Option<Warning> {
        let own = self.freshness.slow_source().map(|source| (source, self.members.own()));
        let live = self.members.all().filter(|it| it.health.is_live());
        let told = live.filter_map(|it| Some((it.slow_source?, it.short)));
        let ids = |(from, to)| Some((self.id(from)?, self.id(to)?));
        let links = Vec::from_iter(own.into_iter().chain(told).filter_map(ids));
        if links.is_empty() { None } else { Some(Warning::SlowLinks(links)) }
    }

    fn id(&self, short: ShortId) -> Option<Vec<u8>> {
        Some(self.host.view().copies.at(short)?.id.to_vec())
    }
}
