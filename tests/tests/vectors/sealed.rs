//! Sealed messages with their plaintext, and sealed messages that a host must refuse.

use plasmid_core::{Config, Host, Secret};

use super::files::{assert_written, bytes, text, vectors};
use super::hosts::{answer_within, host_with};
use super::json::{error_name, hex};

fn host(id: &[u8], secret: &[u8]) -> Host {
    let secrets = vec![Secret::new(secret).expect("a secret")];
    host_with(id, 1, Config { secrets, ..Config::default() })
}

/// Returns the plaintext of a sealed message.
fn opened(host: &Host, sealed: &[u8]) -> Vec<u8> {
    let mut terms = host.view().datagram_terms(0).expect("there is no answer");
    terms.unpack(sealed).expect("the host has the secret").into_owned()
}

#[test]
fn hosts_seal_these_messages() {
    let secret = b"a secret of the golden messages\0";
    let (mut a, mut b) = (host(b"a", secret), host(b"b", secret));
    a.set(b"color", b"red").expect("a small value");
    let syn = b.initiate(1200).expect("a valid budget");
    assert_written("sealed.json", "syn", &syn);
    assert_written("sealed.json", "syn_ack", &answer_within(&mut a, &syn, 1200));
    let other = host(b"b", &[0; 32]).initiate(1200).expect("a valid budget");
    assert_written("sealed.json", "a secret of zeros", &other);
}

#[test]
fn hosts_open_or_refuse_these_messages() {
    for vector in vectors("sealed.json") {
        let (name, sealed) = (text(&vector, "name"), bytes(&vector, "hex"));
        let mut host = host(b"reader", &bytes(&vector, "secret"));
        match host.receive(&sealed, 0) {
            Ok(_) => assert_eq!(hex(&opened(&host, &sealed)), vector["message"], "{name}"),
            Err(error) => assert_eq!(error_name(error), vector["error"], "{name}"),
        }
    }
}
