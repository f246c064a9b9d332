//! Connects the host with its [flow control](crate::round::flow).

use core::time::Duration;

use crate::host::Host;
use crate::round::flow::Flow;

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
}
