//! plasmid's hosts.

use std::array;

use anyhow::Result;
use plasmid_core::{Host, Mode, Rounds};

use crate::hosts::{BUDGET, answer, config, entry_count, host, owner, preload, process, round};
use crate::input::{VALUE, id, key};
use crate::library::{Library, Variant, WRITER_KEYS};

/// The maximum UDP payload, which is chitchat's message limit.
const DATAGRAM: usize = 65_507;
/// The size of a simulated socket read.
const CHUNK: usize = 64 << 10;

pub(crate) struct Plasmid {
    host: Host,
    variant: Variant,
}

/// Produces messages with one participant's updates, by gossiping from `owner` to `courier`.
///
/// The messages are Acks, because replaying a SynAck would disturb the measured hosts' estimate of
/// the sketch size.
pub(crate) struct Writer {
    owner: Host,
    courier: Host,
    key: String,
}

impl Library for Plasmid {
    /// The hosts need these rounds to adapt their sketch size to the rate of changes.
    const WARM_UP: usize = 30;
    const MEASURED: usize = 501;

    type Writer = Writer;

    fn start<const N: usize>(first: usize, variant: Variant) -> [Self; N] {
        array::from_fn(|at| {
            let history = !matches!(variant, Variant::NoHistory | Variant::LikeChitchat);
            let (mut process, mut config) = (process(first + at), config(history));
            if matches!(variant, Variant::Compressed | Variant::LikeChitchat) {
                config.compression = Some(plasmid::ZSTD);
            }
            if variant == Variant::LikeChitchat {
                process.generation = 1;
            }
            let host = Host::new(id(first + at).as_bytes(), process, config);
            Plasmid { host: host.expect("valid options"), variant }
        })
    }

    fn preload(hosts: &mut [Self], participants: usize, keys: usize, len: usize) -> Result<()> {
        let mut hosts = Vec::from_iter(hosts.iter_mut().map(|one| &mut one.host));
        Ok(preload(&mut hosts, participants, keys, len)?)
    }

    fn writer(participant: usize) -> Result<Writer> {
        let (mut owner, mut courier) =
            (owner(participant, WRITER_KEYS, VALUE)?, host(999_999_999)?);
        round(&mut courier, &mut owner, BUDGET)?;
        Ok(Writer { owner, courier, key: key(participant * WRITER_KEYS) })
    }

    fn learn(&mut self, Writer { owner, courier, key }: &mut Writer, value: String) -> Result<()> {
        owner.set(key.as_bytes(), value.as_bytes())?;
        let syn_ack = answer(courier, &owner.initiate(BUDGET)?)?;
        let ack = answer(owner, &syn_ack)?;
        courier.receive(&ack, 0)?;
        self.host.receive(&ack, 0)?;
        Ok(())
    }

    fn set<'a>(&mut self, entries: impl IntoIterator<Item = (&'a String, &'a String)>) {
        for (key, value) in entries {
            self.host.set(key.as_bytes(), value.as_bytes()).expect("a small value");
        }
    }

    fn round(&mut self, other: &mut Self) -> Result<usize> {
        let (a, b) = (&mut self.host, &mut other.host);
        match self.variant {
            Variant::Plain | Variant::NoHistory => Ok(round(a, b, BUDGET)?),
            Variant::Datagrams => Ok(round(a, b, DATAGRAM)?),
            Variant::Compressed => stream_round(a, b, Mode::Pull),
            Variant::LikeChitchat => stream_round(a, b, Mode::PushPull),
        }
    }

    fn version(&self, participant: usize) -> Option<u64> {
        Some(self.host.participant(id(participant).as_bytes())?.max_version())
    }

    fn entry_count(&self) -> usize {
        entry_count(&self.host)
    }
}

/// Runs one stream round with `a` as the initiator. Returns the bytes sent in both directions.
fn stream_round(a: &mut Host, b: &mut Host, mode: Mode) -> Result<usize> {
    let mut stream = a.create_stream(Rounds::One, mode);
    let mut exchange = b.exchange(Rounds::One);
    let mut bytes = 0;
    while !stream.is_finished() {
        let sent = stream.transmit(a, CHUNK);
        exchange.receive(b, &sent)?;
        let returned = exchange.transmit(CHUNK);
        stream.receive(a, &returned)?;
        bytes += sent.len() + returned.len();
    }
    Ok(bytes)
}
