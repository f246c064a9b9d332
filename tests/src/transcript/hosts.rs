//! The transcript commands that create and use hosts.

use std::collections::BTreeMap;

use super::{
    Failure, Interpreter, Outcome, Output, PLASMID, Storage, lookup, not_understood, number,
    option, show, size_or_default,
};
use crate::recorder::{Setting, Value};
use crate::words;

impl Interpreter {
    /// Runs `host NAME [option ...]`.
    pub(super) fn new_host(&mut self, name: &str, words: &[&str]) -> Outcome {
        self.nonce += 1;
        let mut given: BTreeMap<&str, Value> = [("id", name.as_bytes().into())].into();
        given.extend([("generation", 1_u64.into()), ("seed", 1_u64.into())]);
        given.insert("nonce", self.nonce.into());
        if self.storage == Storage::File {
            given.insert("path", Value::Word(format!("of_host_{}", self.nonce)));
        }
        given.extend(words.iter().map(|word| option(word)).collect::<Result<Vec<_>, _>>()?);
        let file = ["path", "relaxed"].map(|name| given.remove_entry(name));
        let mut from = given.remove("id").unwrap_or(Value::None);
        if let Some(Value::Word(snapshot)) = given.remove("restore") {
            let snapshot = Value::from(self.buffer(&snapshot)?);
            let options = Vec::from_iter(given.clone());
            let from_snapshot = std::slice::from_ref(&snapshot);
            let restored = self.recorder.object(PLASMID, "restore", from_snapshot, &options)?;
            if file[0].is_none() {
                return self.replace(name, restored);
            }
            // Use the snapshot as the content of the file. The restored host only provides the id.
            from = self.recorder.call(restored, "id", &[], &[])?;
            self.recorder.call(restored, "close", &[], &[])?;
            given.insert("content", snapshot);
        }
        given.extend(file.into_iter().flatten());
        let host = self.recorder.object(PLASMID, "host", &[from], &Vec::from_iter(given))?;
        self.replace(name, host)
    }

    /// Binds `name` to a new host, and closes the previous host of that name.
    fn replace(&mut self, name: &str, host: usize) -> Outcome {
        if let Some(old) = self.hosts.insert(name.to_owned(), host) {
            self.recorder.call(old, "close", &[], &[])?;
        }
        Ok(Output::Lines(Vec::new()))
    }

    /// Runs a command on the host `name`. Most commands map to a call of the same name.
    pub(super) fn host_command(&mut self, name: &str, words: &[&str]) -> Outcome {
        let host = lookup(&self.hosts, name)?;
        let bytes = |word: &str| words::parse(word).map(Value::from);
        let options = words.iter().position(|word| word.contains('=')).unwrap_or(words.len());
        let (words, options) = words.split_at(options);
        let options = options.iter().map(|word| option(word)).collect::<Result<Vec<_>, _>>()?;
        match *words {
            ["close"] => {
                self.hosts.remove(name);
                self.call(host, "close", &[], &[])
            }
            ["initiate", ref budget @ ..] => {
                self.call(host, "initiate", &[size_or_default(budget)?.into()], &options)
            }
            ["receive", message, ref budget @ ..] => {
                let arguments = [self.buffer(message)?.into(), size_or_default(budget)?.into()];
                self.call(host, "receive", &arguments, &options)
            }
            ["tick" | "compact" | "acked_by", n] => {
                self.call(host, words[0], &[number(n)?.into()], &options)
            }
            ["total_add", prefix, name, amount] => {
                let amount = amount.parse().map_err(|_| format!("not an amount: {amount}"))?;
                let arguments = [bytes(prefix)?, bytes(name)?, Value::Signed(amount)];
                self.call(host, "total_add", &arguments, &options)
            }
            ["gossiper", ref addresses @ ..] => self.new_gossiper(host, addresses, &options),
            ["mark", p, state] => self.call(host, "mark", &[bytes(p)?, state.into()], &options),
            ["batch", ref writes @ ..] => self.call(host, "batch", &batch(writes)?, &options),
            ["get_from", p, key] => {
                self.call(host, "get", &[bytes(key)?], &[("participant", bytes(p)?)])
            }
            ["generation", p] => self.call(host, "generation_of", &[bytes(p)?], &options),
            ["last_shared_refusal"] => self.call(host, "shared_last_refusal", &[], &options),
            ["history", p, key] => self.history(host, bytes(p)?, bytes(key)?),
            ["participants"] => self.participants(host, &options),
            ["changes", ref cursor @ ..] => self.changes(host, cursor, options),
            [verb, ref words @ ..] => {
                let arguments = words.iter().map(|word| bytes(word)).collect::<Result<Vec<_>, _>>();
                self.call(host, verb, &arguments?, &options)
            }
            [] => Err(not_understood(words)),
        }
    }

    /// Runs `NAME history P KEY`.
    fn history(&mut self, host: usize, participant: Value, key: Value) -> Outcome {
        let of = [("participant", participant)];
        let found = self.recorder.call(host, "history", std::slice::from_ref(&key), &of)?;
        let with_key = |row: &Value| match row.list() {
            [version, value] => [version, &key, value].into_iter().cloned().collect(),
            _ => row.clone(),
        };
        Ok(Output::Lines(show::lines(&found.list().iter().map(with_key).collect())))
    }

    /// Runs `NAME participants [status=S]`.
    fn participants(&mut self, host: usize, status: &[Setting<'_>]) -> Outcome {
        let ids = self.recorder.call(host, "participants", &[], status)?;
        let rows = ids.list().iter().map(|id| {
            let version = self.recorder.call(host, "max_version", std::slice::from_ref(id), &[])?;
            Ok(Value::from_iter([id.clone(), version]))
        });
        Ok(Output::Lines(show::lines(&rows.collect::<Result<Value, Failure>>()?)))
    }

    /// Runs `NAME changes [C] [limit=N] [prefix=B] [participant=B]`.
    fn changes(&mut self, host: usize, cursor: &[&str], mut options: Vec<Setting<'_>>) -> Outcome {
        match *cursor {
            [] => {}
            [name] => options.push(("cursor", self.buffer(name)?.into())),
            _ => return Err(not_understood(cursor)),
        }
        let page = self.recorder.call(host, "changes", &[], &options)?;
        match page.list() {
            [changes, Value::Bytes(cursor)] => {
                let lines = changes.list().iter().map(show::change).collect();
                Ok(Output::Bytes(cursor.clone(), show::lines(&lines)))
            }
            _ => Err(Failure::Fault(format!("{page} is not a page of changes"))),
        }
    }

    /// Returns the state that `same` compares: the shared map, and the id, version and entries of
    /// each present participant that has written something.
    pub(super) fn contents(&mut self, name: &str) -> Result<Vec<Value>, Failure> {
        let host = lookup(&self.hosts, name)?;
        let mut contents = vec![self.recorder.call(host, "shared_entries", &[], &[])?];
        for id in self.recorder.call(host, "participants", &[], &[])?.list() {
            let of = std::slice::from_ref(id);
            let version = self.recorder.call(host, "max_version", of, &[])?;
            if version != Value::Number(0) {
                let entries = self.recorder.call(host, "entries", of, &[])?;
                contents.extend([id.clone(), version, entries]);
            }
        }
        Ok(contents)
    }
}

/// Parses the arguments of `batch (set KEY VALUE | delete KEY)+`.
fn batch(mut words: &[&str]) -> Result<Vec<Value>, String> {
    let mut writes = Vec::new();
    while let [verb, rest @ ..] = words {
        let len = match *verb {
            "set" => 2,
            "delete" => 1,
            _ => return Err(format!("not a write: {verb}")),
        };
        let (data, others) = rest.split_at_checked(len).ok_or("incomplete write in batch")?;
        writes.push((*verb).into());
        for word in data {
            writes.push(words::parse(word)?.into());
        }
        words = others;
    }
    Ok(writes)
}
