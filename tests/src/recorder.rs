//! Executes calls on hosts and streams, and records each with its result, for other languages to
//! replay. `transcripts/RECORDINGS.md` describes the format.

mod ends;
mod gossipers;
mod hosts;
mod refusal;
mod value;

use std::collections::BTreeMap;

use plasmid::{Gossiper, Host, MessageKind, Messages};

use crate::disk::SimDisk;
use ends::End;
pub use value::Value;

/// The object number of the library itself, whose calls create hosts.
pub const PLASMID: usize = 0;

/// An option of a call: its name and its value.
pub type Setting<'a> = (&'a str, Value);

/// The error of a call.
#[derive(Debug)]
pub enum Failure {
    /// The library has refused the call. The recording contains the reason.
    Refused(String),
    /// The test itself is broken: the call or object does not exist, or the error is unexpected.
    Fault(String),
}

impl From<String> for Failure {
    fn from(fault: String) -> Self {
        Failure::Fault(fault)
    }
}

/// The result of a call.
pub type Outcome<T = Value> = Result<T, Failure>;

/// A recording in progress, with the hosts and streams that it has created.
#[derive(Default)]
pub struct Recorder {
    /// The open hosts, stream ends, gossipers and readers, by object number.
    objects: BTreeMap<usize, Object>,
    /// The number of the most recently created object.
    last: usize,
    /// The files of the hosts, by their paths.
    disks: BTreeMap<String, SimDisk>,
    recording: String,
}

enum Object {
    /// A host, and the path of its file.
    Host(Host, Option<String>),
    End(Box<End>),
    Gossiper(Box<Gossiper>),
    Reader(Messages),
}

impl Recorder {
    /// Calls the method `verb` of the object `on`, and records the call.
    pub fn call(
        &mut self,
        on: usize,
        verb: &str,
        arguments: &[Value],
        options: &[Setting<'_>],
    ) -> Outcome {
        let outcome = self.execute(on, verb, arguments, options);
        self.record(on, verb, arguments, options, outcome)
    }

    /// Takes all queued messages of the reader `on`. The recorded call has their number, because
    /// some languages can only wait for a message.
    pub fn take(&mut self, on: usize) -> Outcome {
        let Some(Object::Reader(reader)) = self.objects.get_mut(&on) else {
            return Err(Failure::Fault(format!("there is no reader @{on}")));
        };
        let mut rows = Vec::new();
        while let Some(message) = reader.try_next()? {
            let (kind, sender) = (message.kind(), message.sender());
            let [topic, value] = match kind {
                MessageKind::Gap => [Value::None, Value::None],
                _ => [message.topic().into(), message.value().into()],
            };
            rows.push(Value::List(vec![kind.name().into(), sender.into(), topic, value]));
        }
        self.record(on, "take", &[rows.len().into()], &[], Ok(Value::List(rows)))
    }

    fn record(
        &mut self,
        on: usize,
        verb: &str,
        arguments: &[Value],
        options: &[Setting<'_>],
        outcome: Outcome,
    ) -> Outcome {
        let result = match &outcome {
            Ok(value) => value.to_string(),
            Err(Failure::Refused(reason)) => format!("! {reason}"),
            Err(Failure::Fault(_)) => return outcome,
        };
        self.recording += &format!("@{on} {verb}");
        arguments.iter().for_each(|argument| self.recording += &format!(" {argument}"));
        options.iter().for_each(|(name, value)| self.recording += &format!(" {name}={value}"));
        self.recording += &format!(" = {result}\n");
        outcome
    }

    /// Like [`Recorder::call`], for a method that returns bytes.
    pub fn bytes(&mut self, on: usize, verb: &str, arguments: &[Value]) -> Outcome<Vec<u8>> {
        match self.call(on, verb, arguments, &[])? {
            Value::Bytes(bytes) | Value::Answer(bytes, _) => Ok(bytes),
            other => Err(Failure::Fault(format!("{verb} returns {other}"))),
        }
    }

    /// Like [`Recorder::call`], for a method that creates a host or a stream. Returns its number.
    pub fn object(
        &mut self,
        on: usize,
        verb: &str,
        arguments: &[Value],
        options: &[Setting<'_>],
    ) -> Outcome<usize> {
        match self.call(on, verb, arguments, options)? {
            Value::Object(object) => Ok(object),
            other => Err(Failure::Fault(format!("{verb} returns {other}"))),
        }
    }

    /// Returns the text of the recording.
    pub fn recording(self) -> String {
        self.recording
    }

    /// Makes each durable host store its automatic changes, such as a new generation. A host stores
    /// them with its next write, so this writes an empty batch.
    pub fn store(&mut self) {
        let has_file = |object: &Object| matches!(object, Object::Host(_, Some(_)));
        let hosts = self.objects.iter().filter(|(_, object)| has_file(object));
        for host in hosts.map(|(on, _)| *on).collect::<Vec<_>>() {
            // A host that has left refuses the batch, but still stores its changes.
            let _ = self.call(host, "batch", &[], &[]);
        }
    }

    /// Executes a call without recording it.
    fn execute(
        &mut self,
        on: usize,
        verb: &str,
        arguments: &[Value],
        options: &[Setting<'_>],
    ) -> Outcome {
        match (self.objects.get_mut(&on), verb) {
            _ if on == PLASMID => self.new_host(verb, arguments, options),
            (Some(Object::End(end)), _) => end.call(verb, arguments),
            (Some(Object::Host(host, _)), "create_stream" | "exchange") => {
                let end = End::new(host, verb, options)?;
                Ok(self.add(Object::End(end.into())))
            }
            (Some(Object::Host(host, _)), "gossiper") => {
                let gossiper = gossipers::new(host, arguments, options)?;
                Ok(self.add(Object::Gossiper(gossiper.into())))
            }
            (Some(Object::Gossiper(gossiper)), _) => gossipers::call(gossiper, verb, arguments),
            (Some(Object::Host(host, _)), "messages") => {
                let [Value::Bytes(prefix)] = arguments else {
                    return Err(unknown(verb, arguments));
                };
                let reader = host.messages(prefix)?;
                Ok(self.add(Object::Reader(reader)))
            }
            (Some(Object::Reader(_)), "close") => {
                self.objects.remove(&on);
                Ok(Value::None)
            }
            (Some(Object::Reader(_)), _) => Err(unknown(verb, arguments)),
            (Some(Object::Host(host, _)), "close") => {
                host.close()?;
                self.objects.remove(&on);
                Ok(Value::None)
            }
            (Some(Object::Host(host, _)), _) => hosts::call(host, verb, arguments, options),
            (None, _) => Err(Failure::Fault(format!("there is no object @{on}"))),
        }
    }

    fn add(&mut self, object: Object) -> Value {
        self.last += 1;
        self.objects.insert(self.last, object);
        Value::Object(self.last)
    }
}

/// Returns the error for an unknown call.
fn unknown(verb: &str, arguments: &[Value]) -> Failure {
    let arguments: Vec<String> = arguments.iter().map(Value::to_string).collect();
    Failure::Fault(format!("not understood: {verb} {}", arguments.join(" ")))
}
