//! Executes calls on the ends of streams.

use plasmid::{Exchange, Host, Mode, Rounds, Stream};

use self::End::{Initiator, Responder};
use super::Value::{Bytes, Flag, Number, Word};
use super::{Failure, Outcome, Setting, Value, unknown};

/// One end of a stream.
pub(super) enum End {
    Initiator(Stream),
    Responder(Exchange),
}

impl End {
    /// Executes `create_stream` or `exchange`.
    pub(super) fn new(host: &Host, verb: &str, options: &[Setting<'_>]) -> Outcome<End> {
        let (mut rounds, mut mode) = (Rounds::One, Mode::Pull);
        for (name, value) in options {
            match (*name, value) {
                ("one_round", Flag(true)) => {}
                ("one_round", Flag(false)) => rounds = Rounds::Many,
                ("mode", Word(word)) if verb == "create_stream" => match &**word {
                    "pull" => {}
                    "push-pull" => mode = Mode::PushPull,
                    _ => return Err(Failure::Fault(format!("there is no mode {word}"))),
                },
                _ => return Err(Failure::Fault(format!("unknown option {name}={value}"))),
            }
        }
        Ok(match verb {
            "create_stream" => Initiator(host.create_stream(rounds, mode)?),
            _ => Responder(host.exchange(rounds)?),
        })
    }

    pub(super) fn call(&mut self, verb: &str, arguments: &[Value]) -> Outcome {
        Ok(match (self, verb, arguments) {
            (Initiator(stream), "gossip", []) => {
                stream.gossip();
                Value::None
            }
            (Initiator(stream), "receive", [Bytes(bytes)]) => stream.receive(bytes)?.into(),
            (Responder(exchange), "receive", [Bytes(bytes)]) => exchange.receive(bytes)?.into(),
            (Initiator(stream), "transmit", [Number(max)]) => {
                stream.transmit(*max as usize)?.into()
            }
            (Responder(exchange), "transmit", [Number(max)]) => {
                exchange.transmit(*max as usize)?.into()
            }
            (Initiator(stream), "finished", []) => stream.is_finished().into(),
            (Responder(exchange), "finished", []) => exchange.is_finished().into(),
            (Initiator(stream), "rounds", []) => stream.rounds().into(),
            (Responder(exchange), "rounds", []) => exchange.rounds().into(),
            _ => return Err(unknown(verb, arguments)),
        })
    }
}
