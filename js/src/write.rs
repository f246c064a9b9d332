//! Functions that change a host: writes to its own map, membership changes and ticks.

use std::time::Duration;

use napi::bindgen_prelude::{AsyncTask, BigInt};
use napi_derive::napi;
use plasmid::{Batch, core};

use crate::error::js_error;
use crate::handle::Handle;
use crate::host::Host;
use crate::promise::{Job, catch_panic};
use crate::value::{Bytes, Count, Number};

#[napi(catch_unwind)]
pub fn set(host: Handle<Host>, key: Bytes, value: Bytes) -> napi::Result<Count> {
    let written = catch_panic(|| host.flush().change(|host| host.set(&key, &value)))?;
    written.map(Count).map_err(js_error)
}

#[napi(catch_unwind)]
pub fn set_expiring(
    host: Handle<Host>,
    key: Bytes,
    value: Bytes,
    ttl: Number,
) -> napi::Result<Count> {
    host.change(|host| host.set_expiring(&key, &value, millis(ttl))).map(Count)
}

#[napi(catch_unwind)]
pub fn delete(host: Handle<Host>, key: Bytes) -> napi::Result<Count> {
    host.change(|host| host.delete(&key)).map(Count)
}

#[napi(catch_unwind)]
pub fn compact(host: Handle<Host>, up_to: Option<Number>) -> napi::Result<Count> {
    host.change(|host| host.compact(up_to.map(|number| number.0))).map(Count)
}

#[napi(catch_unwind)]
pub fn leave(host: Handle<Host>) -> napi::Result<Count> {
    host.change(core::Host::leave).map(Count)
}

#[napi(catch_unwind)]
pub fn renew(host: Handle<Host>) -> napi::Result<BigInt> {
    host.change(core::Host::renew).map(BigInt::from)
}

#[napi(catch_unwind)]
pub fn evict(host: Handle<Host>, participant: Bytes) -> napi::Result<Count> {
    host.change(|host| host.evict(&participant)).map(Count)
}

#[napi(catch_unwind)]
pub fn tick(host: Handle<Host>, now: Option<Number>) -> napi::Result<()> {
    tick_at(host.flush(), now.map(millis)).map_err(js_error)
}

/// Applies a batch atomically. `writes` alternates keys and values. A `None` value deletes its key.
#[napi(catch_unwind)]
pub fn commit(host: Handle<Host>, writes: Vec<Option<Bytes>>) -> napi::Result<Count> {
    let batch = batch(&writes);
    host.change(|host| host.commit(&batch)).map(Count)
}

fn batch(writes: &[Option<Bytes>]) -> Batch {
    let mut batch = Batch::new();
    for write in writes.chunks_exact(2) {
        match write {
            [Some(key), Some(value)] => batch.set(&**key, &**value),
            [Some(key), None] => batch.delete(&**key),
            _ => &mut batch,
        };
    }
    batch
}

// The `_later` functions return promises, and wait for the disk on the libuv thread pool.

/// Resolves to the version of a write, or to `null` if the write has changed nothing.
pub type WritePromise = AsyncTask<Job<Option<Count>>>;

#[napi(catch_unwind)]
pub fn set_later(
    host: Handle<Host>,
    key: Bytes,
    value: Bytes,
    ttl: Option<Number>,
) -> WritePromise {
    let ttl = ttl.map(millis);
    write_later(host, move |host| match ttl {
        Some(ttl) => host.set_expiring(&key, &value, ttl),
        None => host.set(&key, &value),
    })
}

#[napi(catch_unwind)]
pub fn delete_later(host: Handle<Host>, key: Bytes) -> WritePromise {
    write_later(host, move |host| host.delete(&key))
}

#[napi(catch_unwind)]
pub fn commit_later(host: Handle<Host>, writes: Vec<Option<Bytes>>) -> WritePromise {
    let batch = batch(&writes);
    write_later(host, move |host| host.commit(&batch))
}

#[napi(catch_unwind)]
pub fn tick_later(host: Handle<Host>, now: Option<Number>) -> AsyncTask<Job<()>> {
    let was_open = host.host.check_open().is_ok();
    AsyncTask::new(Job::new(move || match tick_at(host.flush(), now.map(millis)) {
        // `close` was called after this tick but ran first. It saved the state, so report success.
        Err(plasmid::Error::Closed) if was_open => Ok(()),
        result => result,
    }))
}

#[napi(catch_unwind)]
pub fn close_later(host: Handle<Host>) -> AsyncTask<Job<()>> {
    AsyncTask::new(Job::new(move || host.flush().close()))
}

/// Queues a write, and returns a promise for its version.
pub(crate) fn write_later<R: Into<Option<u64>>>(
    host: Handle<Host>,
    write: impl FnOnce(&mut core::Host) -> Result<R, core::Error> + Send + 'static,
) -> WritePromise {
    let outcome = host.queue.push(Box::new(|host| write(host).map(Into::into)));
    AsyncTask::new(Job::new(move || {
        // Flush only if no other task has applied this write yet. A needless flush would make the
        // promise wait for later writes.
        let outcome = outcome.try_recv().or_else(|_| {
            host.flush();
            outcome.try_recv()
        });
        Ok(outcome.unwrap_or(Err(plasmid::Error::Panicked))?.map(Count))
    }))
}

fn tick_at(host: &plasmid::Host, now: Option<Duration>) -> Result<(), plasmid::Error> {
    now.map_or_else(|| host.tick(), |now| host.tick_at(now))
}

pub(crate) fn millis(ms: Number) -> Duration {
    Duration::from_millis(ms.0)
}
