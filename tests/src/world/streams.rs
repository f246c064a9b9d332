//! Byte streams between hosts.

use plasmid_core::{Error, Exchange, Mode, Rounds, Stream};

use super::host::{staged_answer, staged_syn};
use super::workload::flip_bit;
use super::{Event, Machine, World};

/// Both ends of a byte stream.
pub(super) struct Connection {
    number: u64,
    /// The initiator and the responder.
    pub(super) hosts: [usize; 2],
    pub(super) stream: Stream,
    exchange: Exchange,
    mode: Mode,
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
        Connection { number: self.serial, hosts: [a, b], stream, exchange, mode }
    }

    /// Moves up to `max` bytes in each direction. If `corrupts` is set, one bit from the initiator
    /// is flipped. Returns whether the connection is still usable.
    pub(super) fn transfer(
        &mut self,
        connection: &mut Connection,
        max: usize,
        corrupts: bool,
    ) -> bool {
        let Connection { number, hosts: [a, b], ref mut stream, ref mut exchange, mode } =
            *connection;
        let rounds = [stream.rounds(), exchange.rounds()];
        let mut request = self.machines[a].transmit(stream, max);
        let is_corrupted = corrupts && !request.is_empty();
        if is_corrupted {
            flip_bit(&mut self.rng, &mut request);
        }
        let at_responder = self.machines[b].receive_request(exchange, &request);
        let response = exchange.transmit(max);
        if at_responder.is_err() {
            let again = self.machines[b].receive_request(exchange, b"");
            assert!(again == at_responder && response.is_empty(), "a stream survives an error");
        }
        let result = at_responder.and(self.machines[a].receive_response(stream, &response));
        self.report(a, Event::Streamed(&request, max));
        self.report(b, Event::Streamed(&response, max));
        if result.is_err() || is_corrupted {
            assert!(is_corrupted || a == b || !self.is_same_cluster(a, b), "{result:?}");
            return false;
        }
        if stream.rounds() > rounds[0] {
            self.report(a, Event::RoundCompleted(number, b));
        }
        if exchange.rounds() > rounds[1] && mode == Mode::PushPull {
            self.report(b, Event::RoundCompleted(number, a));
        }
        true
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
            assert!(self.transfer(&mut connection, chunk, false), "the stream has failed");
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
            true => stream
                .transmit_with(max, |terms| staged_syn(host.view().stream_terms(terms), host))
                .expect("creating a Syn cannot fail"),
        })
    }

    fn receive_request(&mut self, exchange: &mut Exchange, bytes: &[u8]) -> Result<(), Error> {
        self.host.change(|host| match self.spec.is_staged {
            false => exchange.receive(host, bytes),
            true => exchange.receive_with(bytes, |message, terms| {
                staged_answer(host.view().stream_terms(terms), host, message)
            }),
        })
    }

    fn receive_response(&mut self, stream: &mut Stream, bytes: &[u8]) -> Result<(), Error> {
        self.host.change(|host| match self.spec.is_staged {
            false => stream.receive(host, bytes),
            true => stream.receive_with(bytes, |message, terms| {
                staged_answer(host.view().stream_terms(terms), host, message)
            }),
        })
    }
}
