//! Connects the host with its [flow control](crate::round::flow).

use core::time::Duration;

use crate::host::Host;
use crate::round::answer::Answer;
use crate::round::flow::{Flow, Round};
use crate::round::terms::Terms;
use crate::wire::extensions::Extensions;
use crate::wire::message::{Kind, Message};
use crate::wire::rates::Rates;

impl Host {
    /// Turns flow control on, with the number of writes that the program would like to make. 0
    /// turns it off, which is the default. See [`write_delay`](Host::write_delay).
    pub fn set_writes_per_minute(&mut self, desired: u64) {
        self.data.sinks.flow.get_or_insert_default().writes_per_minute = desired;
        self.data.sinks.flow.take_if(|_| desired == 0);
    }

    /// The time to wait before the next write, so that rounds in datagrams keep up. It counts from
    /// the last [`tick`](Host::tick), and is zero without flow control. This is only advice: the
    /// host refuses no write.
    pub fn write_delay(&self) -> Duration {
        Duration::from_millis(self.data.sinks.flow.as_deref().map_or(0, Flow::delay_ms))
    }

    /// The rate behind that advice, in bytes per 1,000 seconds.
    #[doc(hidden)]
    pub fn write_pace(&self) -> Option<u64> {
        self.data.sinks.flow.as_deref().map(Flow::pace)
    }

    pub(crate) fn rates(&self) -> Option<Rates> {
        self.data.sinks.flow.as_deref().map(Flow::rates)
    }

    /// Records the start of a round. Returns the rates for its Syn, if that is a datagram.
    pub(super) fn offer_rates(&mut self, terms: &Terms) -> Option<Rates> {
        let flow = self.data.sinks.flow.as_mut().filter(|_| !terms.is_stream())?;
        flow.on_syn(terms.full_budget as u64, self.data.copies.present(&self.data.state) as u64);
        Some(flow.rates())
    }

    /// Counts the time of a tick, or that of a message at a host without a clock.
    pub(super) fn pass_time(&mut self, step_ms: u64) {
        self.data.state.view.elapsed_ms += step_ms;
        self.data.sinks.flow.iter_mut().for_each(|flow| flow.on_time(step_ms));
    }

    pub(super) fn learn_flow(&mut self, message: &Message<'_>, answer: &Answer) {
        let Some((flow, budget)) =
            self.data.sinks.flow.as_mut().zip(answer.learned.datagram_budget)
        else {
            return;
        };
        if message.kind != Kind::Ack && budget > 0 {
            let participants = self.data.copies.present(&self.data.state) as u64;
            flow.on_round(Round {
                peer: Extensions::rates(message),
                budget: budget as u64,
                participants,
            });
        }
        if answer.learned.has_omitted || message.more.is_some() {
            flow.on_overflow();
        }
    }
}
