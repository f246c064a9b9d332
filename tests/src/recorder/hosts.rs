//! Executes the calls that create and use hosts.

use std::time::Duration;

use plasmid::core::{Host as Core, Secret, Status};
use plasmid::{
    Batch, Change, DurableState, Error, FileError, Filter, Host, MemberState, OptionValue,
    Participant, Settings, Update, new_process,
};

use super::value::Value::{Bytes, Flag, List, Number, Signed, Word};
use super::{Failure, Object, Outcome, Recorder, Setting, Value, unknown};

impl Recorder {
    /// Executes `host` or `restore`.
    pub(super) fn new_host(
        &mut self,
        verb: &str,
        arguments: &[Value],
        options: &[Setting<'_>],
    ) -> Outcome {
        let mut settings = Settings::new();
        let mut process = new_process()?;
        let mut is_relaxed = false;
        let (mut path, mut content, mut writes_per_minute) = (None, None, 0);
        for (name, value) in options {
            match (*name, value) {
                ("generation", Number(generation)) => process.generation = *generation,
                ("nonce", Number(nonce)) => process.nonce = *nonce,
                ("seed", Number(seed)) => process.seed = *seed,
                ("relaxed", Flag(flag)) => is_relaxed = *flag,
                ("path", Word(word)) => path = Some(word.clone()),
                ("content", Bytes(bytes)) => content = Some(bytes.clone()),
                ("writes_per_minute", Number(desired)) => writes_per_minute = *desired,
                _ => {
                    let value = option_value(name, value)?;
                    settings.set(name, value).map_err(|error| error.to_string())?;
                }
            }
        }
        let config = settings.config();
        let host = match (verb, arguments, &path) {
            ("restore", [Bytes(snapshot)], None) => {
                Core::restore(snapshot, process, config)?.into()
            }
            ("host", [Bytes(id)], None) => Core::new(id, process, config)?.into(),
            ("host", [Bytes(id)], Some(path)) => {
                if self.is_in_use(path) {
                    return Err(Error::File { path: None, error: FileError::InUse }.into());
                }
                let disk = self.disks.entry(path.clone()).or_default().clone();
                content.into_iter().for_each(|content| disk.put(content));
                let state = DurableState::on(disk).with_process(process);
                Host::open(id, config, if is_relaxed { state.relaxed() } else { state })?
            }
            _ => return Err(unknown(verb, arguments)),
        };
        // The recordings have writes before the first tick on purpose.
        Host::keep_warnings(&host);
        host.set_writes_per_minute(writes_per_minute)?;
        Ok(self.add(Object::Host(host, path)))
    }

    /// Returns whether an open host uses the file at `path`.
    fn is_in_use(&self, path: &str) -> bool {
        let has_it =
            |object: &Object| matches!(object, Object::Host(_, Some(used)) if used == path);
        self.objects.values().any(has_it)
    }
}

/// Converts the value of an option for [`Settings::set`].
fn option_value(name: &str, value: &Value) -> Result<OptionValue, Failure> {
    Ok(match (name, value) {
        ("secrets", Bytes(secret)) => OptionValue::Secrets(vec![Secret::new(secret)?]),
        (_, Bytes(bytes)) => OptionValue::Bytes(bytes.clone()),
        (_, Number(number)) => OptionValue::Number(*number),
        (_, Flag(flag)) => OptionValue::Flag(*flag),
        (_, Word(word)) => OptionValue::Text(word.clone()),
        _ => return Err(Failure::Fault(format!("unknown option {name}={value}"))),
    })
}

/// Executes a call on an open host.
pub(super) fn call(
    host: &Host,
    verb: &str,
    arguments: &[Value],
    options: &[Setting<'_>],
) -> Outcome {
    Ok(match (verb, arguments, options) {
        ("set", [Bytes(key), Bytes(value)], []) => host.set(key, value)?.into(),
        ("set", [Bytes(key), Bytes(value)], [("ttl_ms", Number(ttl))]) => {
            host.set_expiring(key, value, Duration::from_millis(*ttl))?.into()
        }
        ("shared_set", [Bytes(key), Bytes(value)], []) => host.shared().set(key, value)?.into(),
        ("shared_set", [Bytes(key), Bytes(value)], [("ttl_ms", Number(ttl))]) => {
            host.shared().set_expiring(key, value, Duration::from_millis(*ttl))?.into()
        }
        ("delete", [Bytes(key)], []) => host.delete(key)?.into(),
        ("shared_delete", [Bytes(key)], []) => host.shared().delete(key)?.into(),
        ("batch", writes, []) => host.commit(&batch(writes)?)?.into(),
        ("compact", [], []) => host.change(|host| host.compact(None))??.into(),
        ("compact", [Number(up_to)], []) => host.change(|host| host.compact(Some(*up_to)))??.into(),
        ("broadcast", [Bytes(topic), Bytes(value)], []) => host.broadcast(topic, value)?.into(),
        ("send", [Bytes(member), Bytes(topic), Bytes(value)], []) => {
            host.send(member, topic, value)?.into()
        }
        ("total_add", [Bytes(prefix), Bytes(name), Signed(amount)], [("ttl_ms", Number(ttl))]) => {
            Signed(host.totals(prefix).add(name, *amount, Duration::from_millis(*ttl))?)
        }
        ("total_get", [Bytes(prefix), Bytes(name)], []) => Signed(host.totals(prefix).get(name)?),
        ("total_ttl_ms", [Bytes(prefix), Bytes(name)], []) => {
            host.totals(prefix).ttl(name)?.map(|ttl| ttl.as_millis() as u64).into()
        }
        ("total_clear", [Bytes(prefix), Bytes(name)], []) => {
            host.totals(prefix).clear(name)?.into()
        }
        ("total_clear_all", [Bytes(prefix)], []) => host.totals(prefix).clear_all()?.into(),
        ("leave", [], []) => host.leave()?.into(),
        ("evict", [Bytes(id)], []) => host.evict(id)?.into(),
        ("mark", [Bytes(id), Word(name)], []) => {
            use MemberState::{Alive, Failed, Stopped, Suspect};
            let state = [Alive, Suspect, Failed, Stopped].into_iter().find(|it| it.name() == name);
            host.mark(id, state.ok_or_else(|| unknown(verb, arguments))?)?.into()
        }
        ("member_state", [Bytes(id)], []) => host.member_state(id)?.map(MemberState::name).into(),
        ("renew", [], []) => host.renew()?.into(),
        ("tick", [Number(now)], []) => host.tick_at(Duration::from_millis(*now))?.into(),
        ("initiate", [Number(budget)], []) => host.initiate(*budget as usize)?.into(),
        ("receive", [Bytes(message), Number(budget)], []) => {
            let answer = host.receive(message, *budget as usize)?;
            Value::Answer(answer.message.unwrap_or_default(), answer.again)
        }
        ("snapshot", [], []) => host.snapshot()?.into(),
        ("changes", [], options) => changes(host, options)?,
        _ => host.read(|host| read(host, verb, arguments, options))??,
    })
}

/// Parses the arguments of `batch set KEY VALUE delete KEY ...`.
fn batch(mut words: &[Value]) -> Outcome<Batch> {
    let mut batch = Batch::new();
    while let [Word(verb), Bytes(key), rest @ ..] = words {
        words = match (&**verb, rest) {
            ("set", [Bytes(value), rest @ ..]) => {
                batch.set(key, value);
                rest
            }
            ("delete", rest) => {
                batch.delete(key);
                rest
            }
            _ => break,
        };
    }
    if words.is_empty() { Ok(batch) } else { Err(unknown("batch", words)) }
}

/// Executes `changes`, and returns `[CHANGES,CURSOR]`.
fn changes(host: &Host, options: &[Setting<'_>]) -> Outcome {
    let (mut cursor, mut limit, mut filter) = (None, 1024, Filter::default());
    for (name, value) in options {
        match (*name, value) {
            ("cursor", Bytes(bytes)) => cursor = Some(&**bytes),
            ("limit", Number(number)) => limit = *number as usize,
            ("prefix", Bytes(prefix)) => filter.prefix = prefix,
            ("participant", Bytes(id)) => filter.participant = Some(id),
            _ => return Err(Failure::Fault(format!("unknown option {name}={value}"))),
        }
    }
    let changes = host.changes(cursor, limit, filter)?;
    let rows = changes.iter().map(|change: Change<'_>| {
        let origin = change.origin();
        Value::from_iter([
            change.name().into(),
            origin.participant.into(),
            change.key().into(),
            change.value().into(),
            origin.version.into(),
            origin.generation.into(),
            origin.is_shared.into(),
        ])
    });
    Ok(List(vec![rows.collect(), changes.cursor.clone().into()]))
}

/// Executes a read-only call.
fn read(host: &Core, verb: &str, arguments: &[Value], options: &[Setting<'_>]) -> Outcome {
    let find = |id: &[u8]| host.participant(id);
    let with_status = |status: &str| {
        let is_wanted = |p: &Participant<'_>| status == "all" || p.status().name() == status;
        host.view().participants().into_iter().filter(is_wanted).map(|p| p.id().into()).collect()
    };
    let millis = |time: Option<Duration>| time.map(|time| time.as_millis() as u64).into();
    let view = host.view();
    Ok(match (verb, arguments, options) {
        ("id", [], []) => host.id().into(),
        ("get", [Bytes(key)], []) => host.get(key).into(),
        ("get", [Bytes(key)], [("participant", Bytes(id))]) => {
            find(id).and_then(|p| p.get(key)).into()
        }
        ("history", [Bytes(key)], [("participant", Bytes(id))]) => {
            let history = find(id).map(|p| p.history(key)).unwrap_or_default();
            let row = |update: &Update<'_>| {
                Value::from_iter([update.version.into(), update.value.into()])
            };
            history.iter().map(row).collect()
        }
        ("entries", [Bytes(id)], []) => rows(find(id).map(|p| p.entries()).unwrap_or_default()),
        ("updates", [Bytes(id)], []) => rows(find(id).into_iter().flat_map(|p| p.updates())),
        ("participants", [], []) => with_status("present"),
        ("participants", [], [("status", Word(status))]) => with_status(status),
        ("status", [Bytes(id)], []) => find(id).map(|p| Status::name(p.status())).into(),
        ("max_version", [Bytes(id)], []) => find(id).map_or(0, |p| p.max_version()).into(),
        ("gc_version", [], []) => find(host.id()).map(|p| p.gc_version()).into(),
        ("gc_version", [Bytes(id)], []) => find(id).map(|p| p.gc_version()).into(),
        ("generation_of", [Bytes(id)], []) => find(id).map(|p| p.generation()).into(),
        ("generation", [], []) => host.generation().into(),
        ("last_heard", [Bytes(id)], []) => millis(find(id).and_then(|p| p.last_heard())),
        ("staleness", [Bytes(id)], []) => millis(find(id).and_then(|p| p.staleness())),
        ("acked_version", [Bytes(id)], []) => host.acked_version(id).into(),
        ("acked_by", [Number(version)], []) => host.acked_by(*version).into(),
        ("conflicts", [], []) => host.conflicts().into(),
        ("skipped", [], []) => host.skipped().into(),
        ("forgotten", [], []) => view.forgotten().into(),
        ("write_delay_ms", [], []) => millis(Some(host.write_delay())),
        ("room_needed", [], []) => host.room_needed().into(),
        ("shared_get", [Bytes(key)], []) => view.get_shared(key).into(),
        ("shared_entries", [], []) => rows(view.shared_entries()),
        ("shared_len", [], []) => view.shared_len().into(),
        ("shared_refusals", [], []) => host.shared_refusals().into(),
        ("shared_last_refusal", [], []) => {
            host.last_shared_refusal().map(|refusal| Word(refusal.to_string())).into()
        }
        _ => return Err(unknown(verb, arguments)),
    })
}

/// Returns a list with `[VERSION,KEY,VALUE]` for each update.
fn rows<'a>(updates: impl IntoIterator<Item = Update<'a>>) -> Value {
    let row = |u: Update<'_>| Value::from_iter([u.version.into(), u.key.into(), u.value.into()]);
    updates.into_iter().map(row).collect()
}
