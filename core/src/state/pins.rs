//! Former states of maps and keys, which a host keeps for the peers that are still fetching them.
//!
//! In datagrams, a large value takes many rounds. If its key changed more often than that, the
//! value would never arrive. So the sender *pins* the state that it had at the first fragment.

use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use crate::maps::copies::Copies;
use crate::maps::copy::Replica;
use crate::shared::key::SharedKey;
use crate::state::held::Held;
use crate::wire::short::ShortId;

/// Peers beyond this number get no pin. They get the value from the peers that have finished.
const MAX_PINS: usize = 16;

/// A pin that no round has used for this long is dropped. That allows for one round a minute.
const KEPT_MS: u64 = 180_000;

#[derive(Debug)]
enum Frozen {
    Map(Replica),
    Key { key: Box<[u8]>, entry: Box<[u8]> },
}

/// One state of a map or of a shared key, for one peer.
#[derive(Clone, Debug)]
pub(crate) struct Pin {
    peer: ShortId,
    short: ShortId,
    frozen: Arc<Frozen>,
    pub(crate) used_ms: u64,
}

impl Pin {
    pub(crate) fn new(peer: ShortId, short: ShortId, held: Held<'_>, copies: &Copies) -> Self {
        let frozen = Arc::new(match held {
            Held::Map(_) if short == copies.own_short() => Frozen::Map(copies.own_with_deadlines()),
            Held::Map(copy) => Frozen::Map(copy.clone()),
            Held::Key(key) => Frozen::Key { key: key.key.into(), entry: key.bytes.into() },
        });
        Pin { peer, short, frozen, used_ms: 0 }
    }

    pub(crate) fn held(&self) -> Held<'_> {
        match &*self.frozen {
            Frozen::Map(copy) => Held::Map(copy),
            Frozen::Key { key, entry } => Held::Key(SharedKey::new(key, entry)),
        }
    }

    fn memory(&self) -> u64 {
        match &*self.frozen {
            Frozen::Map(copy) => copy.cost().memory as u64,
            Frozen::Key { entry, .. } => entry.len() as u64,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Pins(Vec<Pin>);

impl Pins {
    pub(crate) fn get(&self, peer: ShortId, short: ShortId) -> Option<&Pin> {
        self.0.iter().find(|pin| (pin.peer, pin.short) == (peer, short))
    }

    /// Whether a further pin could be kept.
    pub(crate) const fn has_room(&self) -> bool {
        self.0.len() < MAX_PINS
    }

    /// Adds or replaces some pins, as far as all stay within `max_bytes`.
    pub(crate) fn renew(&mut self, pins: &[Pin], max_bytes: u64) {
        for new in pins {
            self.0.retain(|pin| (pin.peer, pin.short) != (new.peer, new.short));
            if self.has_room()
                && self.0.iter().chain([new]).map(Pin::memory).sum::<u64>() <= max_bytes
            {
                self.0.push(new.clone());
            }
        }
    }

    pub(crate) fn release(&mut self, peer: ShortId) {
        self.0.retain(|pin| pin.peer != peer);
    }

    pub(crate) fn expire(&mut self, elapsed_ms: u64) {
        self.0.retain(|pin| elapsed_ms < pin.used_ms + KEPT_MS);
    }
}
