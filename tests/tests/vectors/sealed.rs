//! Sealed messages with their plaintext, and sealed messages that a host must refuse.

use plasmid_core::{Config, Host, Secret};
use serde_json::{Value, json};

use super::hosts::host_with;
use super::json::hex;
use super::{bytes, error_name, text};

const SECRET: [u8; 32] = *b"a secret of the golden messages\0";
const OTHER: [u8; 32] = [0; 32];

fn host(id: &[u8], secret: &[u8]) -> Host {
    let secrets = vec![Secret::new(secret).expect("a secret")];
    host_with(id, 1, Config { secrets, ..Config::default() })
}

/// Returns the plaintext of a sealed message.
fn opened(host: &Host, sealed: &[u8]) -> Vec<u8> {
    let mut terms = host.view().datagram_terms(0).expect("there is no answer");
    terms.unpack(sealed).expect("the host has the secret").into_owned()
}

/// Returns a vector that a host with [`SECRET`] must refuse.
fn refused(name: &str, bytes: &[u8], error: &str) -> Value {
    json!({ "name": name, "secret": hex(&SECRET), "hex": hex(bytes), "error": error })
}

/// The vectors in `sealed.json`.
pub(crate) fn vectors() -> Vec<Value> {
    let (mut a, mut b) = (host(b"a", &SECRET), host(b"b", &SECRET));
    a.set(b"color", b"red").expect("a small value");
    let syn = b.initiate(1200).expect("a valid budget");
    let answer = a.receive(&syn, 1200).expect("a sealed Syn").message.expect("an answer");
    let sealed = |name: &str, secret: &[u8], bytes: &[u8]| {
        let message = hex(&opened(&host(b"reader", secret), bytes));
        json!({ "name": name, "secret": hex(secret), "hex": hex(bytes), "message": message })
    };
    let other = host(b"b", &OTHER).initiate(1200).expect("a valid budget");
    let changed = |at: usize| {
        let mut changed = syn.clone();
        changed[at] ^= 1;
        changed
    };
    vec![
        sealed("syn", &SECRET, &syn),
        sealed("syn_ack", &SECRET, &answer),
        sealed("a secret of zeros", &OTHER, &other),
        refused("another secret", &other, "unknown_secret"),
        refused("not sealed", &opened(&a, &syn), "unsealed"),
        refused("another id of the secret", &changed(1), "unknown_secret"),
        refused("another nonce", &changed(5), "malformed"),
        refused("another ciphertext", &changed(17), "malformed"),
        refused("another tag", &changed(syn.len() - 1), "malformed"),
        refused("shorter than a seal", &syn[..32], "malformed"),
        refused("nothing but the first byte", &syn[..1], "unknown_secret"),
    ]
}

/// Checks that a host with the vector's secret opens or refuses the message, as the vector expects.
pub(crate) fn check(vector: &Value) {
    let (name, bytes) = (text(vector, "name"), bytes(vector, "hex"));
    let secret = super::bytes(vector, "secret");
    let mut host = host(b"reader", &secret);
    let received = host.receive(&bytes, 0);
    match vector["error"].as_str() {
        Some(error) => assert_eq!(received.map_err(error_name).map(drop), Err(error), "{name}"),
        None => {
            received.expect(name);
            assert_eq!(hex(&opened(&host, &bytes)), text(vector, "message"), "{name}");
        }
    }
}
