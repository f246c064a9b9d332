//! The packets of a *channel*, which is a reliable byte stream over datagrams.
//!
//! ```text
//! Packet := <4 (Byte)> <to (U64)> <Body> <checksum (U32, little-endian)>
//! Body   := <0 (Byte)> <Offer>
//!         | <1 (Byte)> <Offer>
//!         | <2 (Byte)> <serial (Varint)> <number (Varint)> <bytes of the stream>
//!         | <3 (Byte)> <serial (Varint)> <next (Varint)> <later (up to 16 bytes)>
//!         | <4 (Byte)>
//! Offer  := <id (U64)> <bytes per second (Varint)> <round trip (Varint)>
//! ```

use alloc::vec;
use alloc::vec::Vec;

use crate::error::Error;
use crate::wire::bounds::MAX_VERSION;
use crate::wire::checksum::crc32c;
use crate::wire::reader::{Reader, TRUNCATED};
use crate::wire::varint;

/// The first byte of a packet. No message starts with it.
const PACKET: u8 = 4;

/// What each end of a new channel tells the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Offer {
    /// The number by which packets address this end.
    pub(crate) id: u64,
    /// The most that this end wants to receive. 0 is no limit.
    pub(crate) bytes_per_second: u64,
    /// An estimate of the round-trip time.
    pub(crate) trip_ms: u64,
}

/// Tells which segments of the stream have arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Ack {
    /// The highest serial that has arrived.
    pub(crate) serial: u64,
    /// The number of the first missing segment.
    pub(crate) next: u64,
    /// Bit `n` is set if the segment `next + n` has arrived.
    pub(crate) later: u128,
}

impl Ack {
    pub(crate) fn covers(&self, number: u64) -> bool {
        match number.checked_sub(self.next) {
            None => true,
            Some(bit) => bit < u128::BITS.into() && (self.later >> bit) & 1 == 1,
        }
    }
}

/// One transmission of a *segment*: a numbered piece of the stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct DataPacket<'a> {
    /// Counts the transmissions. A repeated segment has a new serial.
    pub(crate) serial: u64,
    pub(crate) number: u64,
    /// Empty in a *probe*, which only asks for an `Ack`.
    pub(crate) bytes: &'a [u8],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PacketBody<'a> {
    Open(Offer),
    Accept(Offer),
    Data(DataPacket<'a>),
    Ack(Ack),
    Close,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Packet<'a> {
    /// The id of the receiving end. In an `Open`, a number that names the listener.
    pub(crate) to: u64,
    pub(crate) body: PacketBody<'a>,
}

impl<'a> Packet<'a> {
    /// The most bytes that a packet has beside those of the stream, for up to 2³⁵ transmissions.
    pub(crate) const OVERHEAD: usize = 24;

    /// Whether an unsealed datagram is meant to be a packet.
    pub(crate) fn is_packet(datagram: &[u8]) -> bool {
        datagram.first() == Some(&PACKET)
    }

    pub(crate) fn decode(datagram: &'a [u8]) -> Result<Self, Error> {
        let (checked, checksum) = datagram.split_last_chunk().ok_or(TRUNCATED)?;
        if crc32c(checked) != u32::from_le_bytes(*checksum) {
            return Err(Error::Malformed("the checksum of a packet is wrong"));
        }
        let mut reader = Reader::new(checked.strip_prefix(&[PACKET]).ok_or(TRUNCATED)?);
        let to = reader.u64()?;
        let body = match reader.byte()? {
            0 => PacketBody::Open(read_offer(reader)?),
            1 => PacketBody::Accept(read_offer(reader)?),
            2 => PacketBody::Data(read_data(reader)?),
            3 => PacketBody::Ack(read_ack(reader)?),
            4 => PacketBody::Close,
            _ => return Err(Error::Malformed("the kind of a packet is unknown")),
        };
        Ok(Packet { to, body })
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = vec![PACKET];
        out.extend(self.to.to_be_bytes());
        match self.body {
            PacketBody::Open(offer) => put_offer(&mut out, 0, offer),
            PacketBody::Accept(offer) => put_offer(&mut out, 1, offer),
            PacketBody::Data(DataPacket { serial, number, bytes }) => {
                out.push(2);
                varint::put(&mut out, serial);
                varint::put(&mut out, number);
                out.extend_from_slice(bytes);
            }
            PacketBody::Ack(Ack { serial, next, later }) => {
                out.push(3);
                varint::put(&mut out, serial);
                varint::put(&mut out, next);
                let len = (u128::BITS - later.leading_zeros()).div_ceil(8) as usize;
                out.extend_from_slice(&later.to_le_bytes()[..len]);
            }
            PacketBody::Close => out.push(4),
        }
        out.extend(crc32c(&out).to_le_bytes());
        out
    }
}

fn put_offer(out: &mut Vec<u8>, kind: u8, offer: Offer) {
    out.push(kind);
    out.extend(offer.id.to_be_bytes());
    varint::put(out, offer.bytes_per_second.min(MAX_VERSION));
    varint::put(out, offer.trip_ms.min(MAX_VERSION));
}

fn read_offer(mut reader: Reader<'_>) -> Result<Offer, Error> {
    Ok(Offer { id: reader.u64()?, bytes_per_second: reader.varint()?, trip_ms: reader.varint()? })
}

fn read_data(mut reader: Reader<'_>) -> Result<DataPacket<'_>, Error> {
    Ok(DataPacket { serial: reader.varint()?, number: reader.varint()?, bytes: reader.rest() })
}

fn read_ack(mut reader: Reader<'_>) -> Result<Ack, Error> {
    let serial = reader.varint()?;
    let next = reader.varint()?;
    let mut later = [0; 16];
    for (byte, sent) in later.iter_mut().zip(reader.rest()) {
        *byte = *sent;
    }
    Ok(Ack { serial, next, later: u128::from_le_bytes(later) })
}
