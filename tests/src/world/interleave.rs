//! Concurrent handling of several messages, as in a host that is shared between threads.

use plasmid_core::internal::Applied;
use plasmid_core::{Answer, Error, View};

use super::{Call, Machine, Packet, World};

/// The last stage that a message has passed.
enum Stage {
    Decoded,
    /// The answer will be created from this view.
    Applied(Box<Applied>, Box<View>),
    Answered(Box<Answer>),
}

impl World {
    /// Delivers datagrams to the host `at`, and interleaves their stages in random order. Between
    /// the stages, the program writes and reads the change feed.
    ///
    /// A host with a file stays locked throughout, so that it handles messages while writes wait
    /// for the disk. The checkers therefore observe only the answers.
    pub(super) fn interleave(&mut self, at: usize, packets: &[Packet]) {
        let start = |packet| (packet, self.random_budget(), Stage::Decoded);
        let mut pending: Vec<(&Packet, _, _)> = packets.iter().map(start).collect();
        let World { machines, rng, workload, .. } = self;
        let Machine { host, reader, .. } = &mut machines[at];
        let mut answers = Vec::new();
        host.change(|host| {
            let at_start = host.view().clone();
            while let Some(index) = rng.choice(0..pending.len()) {
                let (packet, budget, stage) = pending.swap_remove(index);
                let terms = at_start.datagram_terms(budget).expect("the budget is large enough");
                let message = terms.decode(&packet.bytes).expect("the message is valid");
                let mut proceed = |stage| pending.push((packet, budget, stage));
                match stage {
                    Stage::Decoded => {
                        let applied = host.apply(&message);
                        proceed(Stage::Applied(applied.into(), host.view().clone().into()));
                    }
                    Stage::Applied(applied, view) => {
                        proceed(Stage::Answered(view.answer(&message, *applied, &terms).into()));
                    }
                    Stage::Answered(answer) => {
                        host.learn(&message, &answer);
                        answers.extend(answer.message.map(|bytes| (packet.from, bytes, budget)));
                    }
                }
                if rng.u8(..8) == 0 {
                    reader.page(host, rng.usize(1..8));
                }
                let result = match rng.u8(..64) {
                    0..18 => workload.write(rng).apply(host),
                    18 => Call::Renew.apply(host),
                    _ => continue,
                };
                assert!(matches!(result, Ok(_) | Err(Error::Left | Error::Conflict)), "{result:?}");
            }
        });
        for (to, bytes, budget) in answers {
            let packet = self.packet(at, to, bytes, budget);
            self.post(packet);
        }
    }
}
