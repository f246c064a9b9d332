//! Checks that the limits of a host match its real heap usage, and that peers cannot inflate it.

mod limits;
mod messages;
mod peers;

use plasmid_core::{Config, Host, Process};

fn host(id: &[u8], config: Config) -> Host {
    let process = Process { generation: 1, nonce: 1, seed: 1 };
    Host::new(id, process, config).expect("a valid id")
}
