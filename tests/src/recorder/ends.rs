//! Executes calls on the ends of streams.

use plasmid::{Exchange, Host, Mode, Rounds, Stream};

use super::{Failure, Outcome, Setting, Value, unknown};

/// One end of a stream.
pub(super) enum End {
    Initiator(Stream),
    Responder(Exchange),
}

impl End {
    /// Executes `create_stream` or `exchange`.
    pub(super) fn new(host: &Host, verb: &str, options: &[Setting<'_>]) -> Result<End, Failure> {
        let (mut rounds, mut mode) = (Rounds::One, Mode::Pull);
        for (name, value) in options {
            match (*name, value) {
                ("one_round", Value::Flag(true)) => {}
                ("one_round", Value::Flag(false)) => rounds = Rounds::Many,
                ("mode", Value::Word(word)) if verb == "create_stream" => match &**word {
                    "pull" => {}
                    "push-pull" => mode = Mode::PushPull,
                    _ => return Err(Failure::Fault(format!("there is no mode {word}"))),
                },
                _ => return Err(Failure::Fault(format!("unknown option {name}={value}"))),
            }
        }
        Ok(match verb {
            "create_stream" => End::Initiator(host.create_stream(rounds, mode)?),
            _ => End::Responder(host.exchange(rounds)?),
        })
    }

    pub(super) fn call(&mut self, verb: &str, arguments: &[Value]) -> Outcome {
        Ok(match (self, verb, arguments) {
            (End::Initiator(stream), "gossip", []) => {
                stream.gossip();
                Value::None
            }
            (End::Initiator(stream), "receive", [Value::Bytes(bytes)]) => {
                stream.receive(bytes)?;
                Value::None
            }
            (End::Responder(exchange), "receive", [Value::Bytes(bytes)]) => {
                exchange.receive(bytes)?;
                Value::None
            }
            (End::Initiator(stream), "transmit", [Value::Number(max)]) => {
                stream.transmit(*max as usize)?.into()
            }
            (End::Responder(exchange), "transmit", [Value::Number(max)]) => {
                exchange.transmit(*max as usize)?.into()
            }
            (End::Initiator(stream), "finished", []) => stream.is_finished().into(),
            (End::Responder(exchange), "finished", []) => exchange.is_finished().into(),
            (End::Initiator(stream), "rounds", []) => stream.rounds().into(),
            (End::Responder(exchange), "rounds", []) => exchange.rounds().into(),
            _ => return Err(unknown(verb, arguments)),
        })
    }
}
