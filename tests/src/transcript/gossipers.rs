//! The transcript commands that run gossipers, on a network without loss or delay.

use super::{Failure, Interpreter, Outcome, Output, lookup, not_understood, sized};
use crate::recorder::{Setting, Value};
use crate::words;

/// The time on the clock of all gossipers before the first `run`.
const START_MS: u64 = 1_000_000;

/// Gossipers that still answer each other after this many turns would never stop.
const MAX_TURNS: usize = 1000;

impl Interpreter {
    /// Runs `NAME gossiper ADDRESS [SEED ...] [option ...]`.
    pub(super) fn new_gossiper(
        &mut self,
        host: usize,
        addresses: &[&str],
        options: &[Setting<'_>],
    ) -> Outcome {
        let addresses = addresses.iter().map(|word| words::parse(word).map(Value::from));
        let addresses = addresses.collect::<Result<Vec<_>, _>>()?;
        let gossiper = self.recorder.object(host, "gossiper", &addresses, options)?;
        self.addresses.insert(gossiper, addresses[0].clone());
        Ok(Output::Object(gossiper))
    }

    pub(super) fn gossiper_command(&mut self, gossiper: usize, words: &[&str]) -> Outcome {
        match *words {
            ["add_seed", at] => self.call(gossiper, "add_seed", &[words::parse(at)?.into()], &[]),
            ["has_left"] => self.call(gossiper, "has_left", &[], &[]),
            ["receive", datagram, sender] => {
                let (datagram, sender) = (self.buffer(datagram)?, words::parse(sender)?);
                self.call(gossiper, "receive", &[datagram.into(), sender.into(), self.now()], &[])
            }
            ["transmit"] => match self.transmit(gossiper)?.list().first().map(Value::list) {
                Some([_, Value::Bytes(it)]) => Ok(Output::Bytes(it.clone(), Vec::new())),
                _ => Ok(sized(Vec::new(), false)),
            },
            _ => Err(not_understood(words)),
        }
    }

    /// Runs `run MS G ...`.
    pub(super) fn run_gossipers(&mut self, ms: u64, names: &[&str]) -> Outcome {
        let running = names.iter().map(|name| lookup(&self.ends, name));
        let running = running.collect::<Result<Vec<_>, _>>()?;
        let end = self.elapsed_ms + ms;
        self.deliver(&running)?;
        while self.elapsed_ms < end {
            let mut step = end - self.elapsed_ms;
            for &gossiper in &running {
                if let Value::Number(ms) = self.recorder.call(gossiper, "timeout_ms", &[], &[])? {
                    step = step.min(ms.max(1));
                }
            }
            self.elapsed_ms += step;
            self.deliver(&running)?;
        }
        Ok(Output::Lines(Vec::new()))
    }

    /// Carries datagrams between the gossipers, until none of them transmits one.
    fn deliver(&mut self, running: &[usize]) -> Result<(), Failure> {
        for _ in 0..MAX_TURNS {
            let mut is_quiet = true;
            for from in running {
                for row in self.transmit(*from)?.list().iter().map(Value::list) {
                    is_quiet = false;
                    if let Some(&to) = running.iter().find(|it| self.addresses[it] == row[0]) {
                        let arguments = [row[1].clone(), self.addresses[from].clone(), self.now()];
                        self.recorder.call(to, "receive", &arguments, &[])?;
                    }
                }
            }
            if is_quiet {
                return Ok(());
            }
        }
        Err(Failure::Fault("the gossipers do not come to rest".to_owned()))
    }

    fn transmit(&mut self, gossiper: usize) -> Result<Value, Failure> {
        self.recorder.call(gossiper, "transmit", &[self.now()], &[])
    }

    const fn now(&self) -> Value {
        Value::Number(START_MS + self.elapsed_ms)
    }
}
