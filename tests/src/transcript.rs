//! The interpreter of the transcript language, which `transcripts/README.md` describes. It runs a
//! script and returns the script with the actual output. The caller compares the two.
//!
//! The interpreter resolves names, buffers and loops. A [`Recorder`] makes the calls.

mod edit;
mod gossip;
mod gossipers;
mod hosts;
mod show;

use std::collections::BTreeMap;

use crate::recorder::{Failure, PLASMID, Recorder, Setting, Value};
use crate::words;

/// The default budget of a message, and the default chunk size of a stream.
const DEFAULT_BYTES: u64 = 65_536;

/// The default storage of the hosts in a transcript.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Storage {
    /// In memory, unless the script names a file.
    #[default]
    Memory,
    /// Each host has a file.
    File,
}

/// The result of running a script.
pub struct Run {
    /// The script, with the actual output under each command.
    pub printed: String,
    /// Every call that the script has made, and its result.
    pub recording: String,
}

/// Runs `script`. Fails if a line is not a valid command or uses an undefined name.
pub fn run(script: &str, storage: Storage) -> Result<Run, String> {
    let mut interpreter = Interpreter { storage, ..Interpreter::default() };
    let mut printed = String::new();
    for (number, line) in script.lines().enumerate() {
        if line.starts_with("> ") {
            continue;
        }
        printed.push_str(line);
        printed.push('\n');
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let output =
            interpreter.line(line).map_err(|fault| format!("line {}: {fault}", number + 1))?;
        interpreter.recorder.store();
        for line in output {
            printed.push_str(&format!("> {line}\n"));
        }
    }
    Ok(Run { printed, recording: interpreter.recorder.recording() })
}

/// The result of a command.
enum Output {
    Lines(Vec<String>),
    /// Bytes, and the lines to print.
    Bytes(Vec<u8>, Vec<String>),
    /// A new host, stream or reader.
    Object(usize),
}

type Outcome = Result<Output, Failure>;

/// The state of a running script: its named hosts, streams and buffers.
#[derive(Default)]
struct Interpreter {
    storage: Storage,
    recorder: Recorder,
    /// The recorder's object number for each host name.
    hosts: BTreeMap<String, usize>,
    /// The recorder's object number for each named end of a stream, gossiper and reader.
    ends: BTreeMap<String, usize>,
    buffers: BTreeMap<String, Vec<u8>>,
    /// The number of `host` commands so far, which is the nonce of the last one.
    nonce: u64,
    /// The address of each gossiper, by its object number.
    addresses: BTreeMap<usize, Value>,
    /// The time that the `run` commands have taken so far.
    elapsed_ms: u64,
}

impl Interpreter {
    /// Runs one command line, and returns its output.
    fn line(&mut self, line: &str) -> Result<Vec<String>, String> {
        let words: Vec<&str> = line.split(' ').collect();
        if let ["for", from, to, ..] = words[..] {
            let mut output = Vec::new();
            for i in number(from)?..=number(to)? {
                output = self.line(&words[3..].join(" ").replace('$', &i.to_string()))?;
            }
            return Ok(output);
        }
        let (name, command) = match words[..] {
            [name, "=", ref command @ ..] => (Some(name), command),
            _ => (None, &words[..]),
        };
        match self.command(command) {
            Ok(Output::Lines(lines)) => Ok(lines),
            Ok(Output::Bytes(bytes, lines)) => {
                if let Some(name) = name {
                    self.buffers.insert(name.to_owned(), bytes);
                }
                Ok(lines)
            }
            Ok(Output::Object(object)) => {
                let name = name.ok_or("a stream or a reader needs a name")?;
                self.ends.insert(name.to_owned(), object);
                Ok(Vec::new())
            }
            Err(Failure::Refused(reason)) => Ok(vec![format!("error {reason}")]),
            Err(Failure::Fault(fault)) => Err(fault),
        }
    }

    fn command(&mut self, words: &[&str]) -> Outcome {
        match *words {
            ["host", name, ref options @ ..] => self.new_host(name, options),
            ["same", a, b] => {
                let same = self.contents(a)? == self.contents(b)?;
                Ok(line(if same { "yes" } else { "no" }))
            }
            ["exchange", a, b, ref budget @ ..] => self.exchange(a, b, size_or_default(budget)?),
            ["run", ms, ref gossipers @ ..] => self.run_gossipers(number(ms)?, gossipers),
            ["pull", a, b] => self.pull(a, b),
            ["pump", s, x, ref options @ ..] => self.pump_named(s, x, options),
            ["hex" | "join" | "cut" | "flip" | "fix_checksum", ..] => self.edit(words),
            [name, ref verb @ ..] if self.hosts.contains_key(name) => self.host_command(name, verb),
            [name, ref verb @ ..] if self.ends.contains_key(name) => self.end_command(name, verb),
            _ => Err(not_understood(words)),
        }
    }

    /// Executes a call, and converts its result to the output of a transcript.
    fn call(
        &mut self,
        on: usize,
        verb: &str,
        arguments: &[Value],
        options: &[Setting<'_>],
    ) -> Outcome {
        Ok(match (verb, self.recorder.call(on, verb, arguments, options)?) {
            (_, Value::Object(object)) => Output::Object(object),
            (_, Value::Answer(bytes, again)) => sized(bytes, again),
            ("initiate" | "transmit" | "snapshot", Value::Bytes(bytes)) => sized(bytes, false),
            ("tick" | "close" | "gossip" | "receive" | "add_seed" | "mark", Value::None)
            | ("broadcast" | "send" | "total_clear" | "total_clear_all", Value::None) => {
                Output::Lines(Vec::new())
            }
            (_, value) => Output::Lines(show::lines(&value)),
        })
    }

    fn buffer(&self, name: &str) -> Result<&[u8], String> {
        self.buffers.get(name).map(Vec::as_slice).ok_or_else(|| unknown(name))
    }
}

/// Looks up the object number of `name`.
fn lookup(objects: &BTreeMap<String, usize>, name: &str) -> Result<usize, String> {
    objects.get(name).copied().ok_or_else(|| unknown(name))
}

fn number(word: &str) -> Result<u64, String> {
    word.parse().map_err(|_| format!("not a number: {word}"))
}

fn size_or_default(words: &[&str]) -> Result<u64, String> {
    match words {
        [] => Ok(DEFAULT_BYTES),
        [word] => number(word),
        _ => Err("too many words".to_owned()),
    }
}

/// Parses `name=value`.
fn option(word: &str) -> Result<Setting<'_>, String> {
    let (name, value) = word.split_once('=').ok_or_else(|| format!("not an option: {word}"))?;
    let value = match (name, value) {
        ("id" | "cluster" | "prefix" | "participant", _) => words::parse(value)?.into(),
        (_, "true") => true.into(),
        (_, "false") => false.into(),
        _ => value.parse::<u64>().map_or_else(|_| value.into(), Value::from),
    };
    Ok((name, value))
}

fn unknown(name: &str) -> String {
    format!("undefined name: {name}")
}

fn not_understood(words: &[&str]) -> Failure {
    Failure::Fault(format!("not understood: {}", words.join(" ")))
}

fn line(text: impl ToString) -> Output {
    Output::Lines(vec![text.to_string()])
}

/// Returns bytes whose size is printed.
fn sized(bytes: Vec<u8>, again: bool) -> Output {
    let size = if bytes.is_empty() { "nothing".into() } else { format!("{} bytes", bytes.len()) };
    Output::Bytes(bytes, vec![if again { format!("{size} again") } else { size }])
}
