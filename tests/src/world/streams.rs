//! Byte streams between hosts, and the loss of their pushes.

use plasmid_core::internal::{Applied, Endpoint, StreamTerms};
use plasmid_core::wire::{cluster_hash, short_id};
use plasmid_core::{Answer, Error, Exchange, Host, Mode, Rounds, Stream};

use super::host::{staged_answer, staged_syn};
use super::workload::flip_bit;
use super::{Event, Machine, World, pick};
use crate::craft::{Craft, push, tag};

/// Both ends of a byte stream.
pub(super) struct Connection {
    number: u64,
    /// The initiator and the responder.
    pub(super) hosts: [usize; 2],
    pub(super) stream: Stream,
    exchange: Exchange,
    mode: Mode,
    /// Whether the initiator and the responder also push the changes of other participants.
    relays: [bool; 2],
    /// The share of the transfers whose pushes are lost, in percent.
    loss: u8,
    /// The time since which bytes may have waited at one of the ends.
    busy_since_ms: Option<u64>,
}

impl World {
    pub(super) fn connect(&mut self, a: usize, b: usize, rounds: Rounds, mode: Mode) -> Connection {
        self.serial += 1;
        let stream = self.machines[a].host.change(|host| host.create_stream(rounds, mode));
        let exchange = self.machines[b].host.change(|host| host.exchange(rounds));
        self.report(a, Event::Connected(self.serial, b));
        if mode == Mode::PushPull {
            self.report(b, Event::Connected(self.serial, a));
        }
        Connection {
            number: self.serial,
            hosts: [a, b],
            stream,
            exchange,
            mode,
            relays: [false; 2],
            loss: 0,
            busy_since_ms: None,
        }
    }

    /// The longest time for which bytes may have waited on a stream that has not fallen silent.
    pub(super) fn stream_delay_ms(&self) -> u64 {
        let oldest = self.connections.iter().filter_map(|it| it.busy_since_ms).min();
        oldest.map_or(0, |since_ms| self.now_ms - since_ms)
    }

    /// Enables pushes at the initiator, at the responder, or at both. None, some or all of the
    /// pushes will be lost.
    pub(super) fn enable_pushes(&mut self, connection: &mut Connection, ends: [bool; 2]) {
        let Connection { hosts, stream, exchange, relays, loss, .. } = connection;
        let share = self.rng.u8(1..100);
        *loss = pick(&mut self.rng, &[0, 0, share, 100]);
        for end in (0..2).filter(|end| ends[*end]) {
            relays[end] = self.rng.u8(..3) == 0;
            self.machines[hosts[end]].host.change(|host| {
                if end == 0 {
                    stream.enable_push(host)
                } else {
                    exchange.enable_push(host)
                }
                if relays[end] {
                    host.forward_all_but([].into());
                }
            });
        }
    }

    /// Lets the initiator (0) or the responder (1) queue a push, if it has enabled pushes.
    fn push(&mut self, connection: &mut Connection, end: usize) {
        let Connection { hosts, stream, exchange, relays, .. } = connection;
        let peer = &self.machines[hosts[1 - end]].spec;
        let peer = short_id(cluster_hash(&peer.config.cluster), &peer.id);
        self.machines[hosts[end]].host.change(|host| match (end, relays[end]) {
            (0, false) => stream.push(host),
            (0, true) => {
                stream.end().push(host, |source| source.host != peer);
                if stream.end().pusher_mut().is_some_and(|pusher| pusher.take_need_for_round()) {
                    stream.gossip();
                }
            }
            (_, false) => exchange.push(host),
            (_, true) => exchange.end().push(host, |source| source.host != peer),
        });
    }

    /// Moves up to `max` bytes in each direction. If `corrupts` is set, one bit from the initiator
    /// is flipped. Returns the number of bytes, or `None` if the connection is no longer usable.
    pub(super) fn transfer(
        &mut self,
        connection: &mut Connection,
        max: usize,
        corrupts: bool,
    ) -> Option<usize> {
        let Connection { number, hosts: [a, b], mode, loss, .. } = *connection;
        let rounds = [connection.stream.rounds(), connection.exchange.rounds()];
        self.push(connection, 0);
        let mut request = self.machines[a].transmit(&mut connection.stream, max);
        let is_corrupted = corrupts && !request.is_empty();
        if is_corrupted {
            flip_bit(&mut self.rng, &mut request);
        }
        // A push that is queued before the request arrives crosses that request.
        if connection.exchange.end().pusher_mut().is_some() && self.rng.bool() {
            self.push(connection, 1);
        }
        let loses_pushes = loss > 0 && self.rng.u8(..100) < loss;
        let mut arrivals = Arrivals { loses_pushes, pushes: 0 };
        let at_responder = arrivals.receive(self, connection, 1, &request);
        self.push(connection, 1);
        let response = connection.exchange.transmit(max);
        if at_responder.is_err() {
            let again = arrivals.receive(self, connection, 1, b"");
            assert!(again == at_responder && response.is_empty(), "a stream survives an error");
        }
        if connection.exchange.end().pusher_mut().is_some() {
            // A push can make the responder take a new generation, which its answer to a Syn then
            // shows. The checkers must learn of that generation before the initiator has a copy.
            [a, b].into_iter().for_each(|at| self.report(at, Event::Streamed(&[], max)));
        }
        let at_initiator = arrivals.receive(self, connection, 0, &response);
        let result = at_responder.and(at_initiator);
        let situation = if loses_pushes { "lost pushes" } else { "staged pushes" };
        (0..arrivals.pushes).for_each(|_| self.count(situation));
        self.report(a, Event::Streamed(&request, max));
        self.report(b, Event::Streamed(&response, max));
        if result.is_err() || is_corrupted {
            assert!(is_corrupted || a == b || !self.is_same_cluster(a, b), "{result:?}");
            return None;
        }
        if connection.stream.rounds() > rounds[0] {
            self.report(a, Event::RoundCompleted(number, b));
        }
        if connection.exchange.rounds() > rounds[1] && mode == Mode::PushPull {
            self.report(b, Event::RoundCompleted(number, a));
        }
        let len = request.len() + response.len();
        if len == 0 {
            connection.busy_since_ms = None;
        } else {
            connection.busy_since_ms.get_or_insert(self.now_ms);
        }
        Some(len)
    }

    /// Moves bytes until both ends are silent. Returns whether the connection is still usable.
    pub(super) fn drain(&mut self, connection: &mut Connection) -> bool {
        for _ in 0..1_000 {
            match self.transfer(connection, 1 << 16, false) {
                Some(1..) => {}
                end => return end.is_some(),
            }
        }
        panic!("the ends of a stream never fall silent");
    }

    /// Runs one round on a new stream, in transfers of at most `chunk` bytes in each direction.
    /// Calls `between` after each transfer.
    pub fn stream_round(
        &mut self,
        [a, b]: [usize; 2],
        mode: Mode,
        chunk: usize,
        mut between: impl FnMut(&mut World),
    ) {
        let mut connection = self.connect(a, b, Rounds::One, mode);
        for _ in 1..150 + 1_000_000 / chunk {
            self.transfer(&mut connection, chunk, false).expect("the stream works");
            between(self);
            let Connection { stream, exchange, .. } = &connection;
            if stream.is_finished() && exchange.is_finished() {
                return assert_eq!((stream.rounds(), exchange.rounds()), (1, 1));
            }
        }
        panic!("a round on a stream does not end");
    }
}

impl Machine {
    fn transmit(&mut self, stream: &mut Stream, max: usize) -> Vec<u8> {
        self.host.change(|host| match self.spec.is_staged {
            false => stream.transmit(host, max),
            true => {
                if max > 0
                    && let Some(terms) = stream.end().due_round()
                {
                    let syn = staged_syn(host.view().stream_terms(terms), host);
                    stream.end().start_round(&syn.expect("creating a Syn cannot fail"));
                }
                stream.end().transmit(max)
            }
        })
    }
}

/// Handles the messages of one transfer in stages, and counts the pushes among them.
struct Arrivals {
    loses_pushes: bool,
    pushes: u64,
}

impl Arrivals {
    /// Passes bytes to the initiator (0) or the responder (1).
    fn receive(
        &mut self,
        world: &mut World,
        Connection { hosts, stream, exchange, .. }: &mut Connection,
        end: usize,
        bytes: &[u8],
    ) -> Result<(), Error> {
        let Machine { host, spec, .. } = &mut world.machines[hosts[end]];
        host.change(|host| match (end, spec.is_staged || self.loses_pushes) {
            (0, false) => stream.receive(host, bytes),
            (_, false) => exchange.receive(host, bytes),
            (0, true) => self.stage_all(host, stream.end(), bytes),
            (_, true) => self.stage_all(host, exchange.end(), bytes),
        })
    }

    fn stage_all(
        &mut self,
        host: &mut Host,
        end: &mut Endpoint,
        mut bytes: &[u8],
    ) -> Result<(), Error> {
        while let Some((message, terms)) = end.next_message(&mut bytes)? {
            let answer = self.stage(host, &message, terms).map_err(|it| end.fail(it))?;
            end.on_answer(answer)?;
        }
        Ok(())
    }

    fn stage(
        &mut self,
        host: &mut Host,
        frame: &[u8],
        terms: StreamTerms,
    ) -> Result<Answer, Error> {
        let mut terms = host.view().stream_terms(terms);
        let bytes = terms.unpack(frame)?;
        let message = terms.decode(&bytes)?;
        let answer = if self.loses_pushes && terms.is_push(&message) {
            // The stream gets the answer to an empty push, and the host stays as it is. So the
            // other bytes of the stream keep their order and their splits.
            let empty = Craft::new(3, message.cluster).section(tag::PUSH, &push(0, &[])).finish();
            host.view().answer(&terms.decode(&empty)?, Applied::default(), &terms)
        } else {
            staged_answer(&terms, host, &message)
        };
        self.pushes += u64::from(answer.is_for_push());
        Ok(answer)
    }
}
