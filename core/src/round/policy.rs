//! All that a round does differently in datagrams and on a stream.

/// The behaviours of a round that a transport turns on. By default, all are off.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Policy {
    /// The ends alternate. A message is answered if and only if it asks for something. An
    /// unexpected message is an error.
    pub(crate) alternates: bool,
    /// The round [goes on](super::resume) after a full message, until nothing is missing. Otherwise
    /// each message covers a random part of the state, and leaves the rest to later rounds.
    pub(crate) resumes: bool,
    /// The two ends agree on features, and keep track of what the other one lacks.
    pub(crate) has_session: bool,
    /// A peer may ask for only some of the keys.
    pub(crate) allows_scope: bool,
    /// Large messages can be compressed.
    pub(crate) compresses: bool,
    /// Successive rounds [go through a large state in order](super::sweep).
    pub(crate) sweeps: bool,
    /// A replaced value is [kept](super::pinning) for a peer that has some of its fragments.
    pub(crate) pins: bool,
    /// The hosts agree on [how fast they write](super::flow).
    pub(crate) controls_flow: bool,
    /// The sender's address can be forged, so the option `pad_datagrams` applies.
    pub(crate) limits_amplification: bool,
    /// The transport seals its packets, so the messages in them are not sealed again.
    pub(crate) seals_packets: bool,
    /// The first answer on a stream has the updates that need fragments last.
    pub(crate) defers_large: bool,
}

impl Policy {
    pub(super) const DATAGRAM: Policy = Policy {
        alternates: false,
        resumes: false,
        has_session: false,
        allows_scope: false,
        compresses: false,
        sweeps: true,
        pins: true,
        controls_flow: true,
        limits_amplification: true,
        seals_packets: false,
        defers_large: false,
    };

    pub(super) const STREAM: Policy = Policy {
        alternates: true,
        resumes: true,
        has_session: true,
        allows_scope: true,
        compresses: true,
        sweeps: false,
        pins: false,
        controls_flow: false,
        limits_amplification: false,
        seals_packets: false,
        defers_large: false,
    };

    /// A stream on a gossiper's channel. Its messages can be smaller than a value.
    pub(super) const CHANNEL: Policy = Policy {
        allows_scope: false,
        pins: true,
        seals_packets: true,
        defers_large: true,
        ..Policy::STREAM
    };
}
