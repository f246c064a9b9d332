//! The transcript commands that run rounds and streams.

use super::{
    DEFAULT_BYTES, Failure, Interpreter, Outcome, Output, line, lookup, not_understood, number,
    show, size_or_default,
};
use crate::recorder::Value;

impl Interpreter {
    /// Runs `exchange A B [BUDGET]`: a whole round between two hosts.
    pub(super) fn exchange(&mut self, a: &str, b: &str, budget: u64) -> Outcome {
        let (a, b) = (lookup(&self.hosts, a)?, lookup(&self.hosts, b)?);
        let mut message = self.recorder.bytes(a, "initiate", &[budget.into()])?;
        let mut sizes = vec![message.len()];
        let mut any_again = false;
        for host in [b, a, b, a] {
            let received = [message.into(), budget.into()];
            let Value::Answer(answer, again) =
                self.recorder.call(host, "receive", &received, &[])?
            else {
                break;
            };
            any_again |= again;
            if answer.is_empty() {
                sizes.resize(sizes.len().max(3), 0);
                let mut words: Vec<String> = sizes.iter().map(usize::to_string).collect();
                words.extend(any_again.then(|| "again".to_owned()));
                return Ok(line(words.join(" ")));
            }
            sizes.push(answer.len());
            message = answer;
        }
        Err(Failure::Fault("a fifth message in a round".to_owned()))
    }

    /// Runs a command on the stream end `name`.
    pub(super) fn end_command(&mut self, name: &str, words: &[&str]) -> Outcome {
        let end = lookup(&self.ends, name)?;
        match *words {
            _ if self.addresses.contains_key(&end) => self.gossiper_command(end, words),
            ["receive", bytes] => {
                let bytes = self.buffer(bytes)?.into();
                self.call(end, "receive", &[bytes], &[])
            }
            ["transmit", ref max @ ..] => {
                self.call(end, "transmit", &[size_or_default(max)?.into()], &[])
            }
            ["take"] => Ok(Output::Lines(show::lines(&self.recorder.take(end)?))),
            [verb] => self.call(end, verb, &[], &[]),
            _ => Err(not_understood(words)),
        }
    }

    /// Runs `pull A B`.
    pub(super) fn pull(&mut self, a: &str, b: &str) -> Outcome {
        let (a, b) = (lookup(&self.hosts, a)?, lookup(&self.hosts, b)?);
        let stream = self.recorder.object(a, "create_stream", &[], &[])?;
        let exchange = self.recorder.object(b, "exchange", &[], &[])?;
        self.pump(stream, exchange, DEFAULT_BYTES)
    }

    /// Runs `pump S X [chunk=N]`.
    pub(super) fn pump_named(&mut self, s: &str, x: &str, options: &[&str]) -> Outcome {
        let chunk = match *options {
            [] => DEFAULT_BYTES,
            [chunk] => number(chunk.strip_prefix("chunk=").ok_or("chunk=N?".to_owned())?)?,
            _ => return Err(Failure::Fault("pump S X [chunk=N]".to_owned())),
        };
        let (stream, exchange) = (lookup(&self.ends, s)?, lookup(&self.ends, x)?);
        self.pump(stream, exchange, chunk)
    }

    /// Moves bytes, at most `chunk` at a time, until neither end transmits anything.
    fn pump(&mut self, stream: usize, exchange: usize, chunk: u64) -> Outcome {
        let (mut out, mut back) = (0, 0);
        loop {
            let sent = self.carry(stream, exchange, chunk)?;
            let answered = self.carry(exchange, stream, chunk)?;
            if sent + answered == 0 {
                return Ok(line(format!("{out} {back}")));
            }
            out += sent;
            back += answered;
        }
    }

    /// Moves at most `chunk` bytes from one end to the other, and returns their number.
    fn carry(&mut self, from: usize, to: usize, chunk: u64) -> Result<usize, Failure> {
        let bytes = self.recorder.bytes(from, "transmit", &[chunk.into()])?;
        let len = bytes.len();
        self.recorder.call(to, "receive", &[bytes.into()], &[])?;
        Ok(len)
    }
}
