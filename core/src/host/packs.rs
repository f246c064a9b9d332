//! Keeps the shares of totals in the gossip when their [carriers](crate::totals::carriers)
//! go. A *pack* is a shared key with many shares, which lasts as long as they do.
//!
//! | A host packs the shares of | When |
//! |---|---|
//! | its own map, and every lost carrier | before it leaves or stops |
//! | all maps | when it closes as the last member |
//! | every lost carrier | before it answers a process that it has not met |
//! | a lost carrier, or too many small packs | at a later tick, unless another host was quicker |
//!
//! Packing twice does no harm. A pack that is overwritten is just another lost carrier.

use crate::host::Host;

impl Host {
    /// Writes the marker of this process's last message, and the packs of its shares. Both must
    /// outlast it. Call this before it stops. [`leave`](Host::leave) does so.
    #[doc(hidden)]
    pub fn prepare_to_stop(&mut self) {
        // Without the marker, the readers report a gap. Without the packs, the peers write them.
        let _ = self.messages.mark_last(&mut self.data);
        self.totals.pack_own(&mut self.data);
        self.pass_on();
    }

    /// Packs the shares of all maps, if this host has left and no member that stays knows of that.
    /// The others may have been killed a moment ago, and a data directory keeps only the packs.
    #[doc(hidden)]
    pub fn pack_if_last(&mut self) {
        self.totals.pack_if_last(&mut self.data);
        self.pass_on();
    }
}
