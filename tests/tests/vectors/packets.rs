//! A gossiper reads or refuses the packets of channels.

use std::time::Duration;

use plasmid_core::{Config, Error, Gossiper, GossiperConfig, Host, Process};

use super::files::{bytes, text, vectors};

#[test]
fn gossipers_read_these_packets() {
    for vector in vectors("packets.json") {
        let name = text(&vector, "name");
        let process = Process { generation: 1, nonce: 1, seed: 1 };
        let host = &mut Host::new(b"a", process, Config::default()).expect("a host");
        let mut gossiper = Gossiper::new(host, GossiperConfig::new("a")).expect("a gossiper");
        let now = Duration::from_secs(1);
        let rule = match gossiper.receive(host, &bytes(&vector, "hex"), b"b", now) {
            Ok(()) => None,
            Err(Error::Malformed(rule)) => Some(rule),
            Err(error) => panic!("{name}: {error}"),
        };
        assert_eq!(rule, vector["rule"].as_str(), "{name}");
        // Only an Open is answered: with an Accept for the end 2.
        let start = gossiper.transmit(host, now).map(|(_, answer)| answer[..10].to_vec());
        let accept = vec![4, 0, 0, 0, 0, 0, 0, 0, 2, 1];
        assert_eq!(start, (name == "open").then_some(accept), "{name}");
    }
}
