//! The shared memory of a Linux machine.
#![cfg(target_os = "linux")]

use std::fs;

use plasmid::{Error, Node, Secret, new_secret};

use crate::operating::helpers::{builder, ready, wait_until};

fn has_ring(node: &Node) -> bool {
    node.report().expect("a report").contains(r#""shared_memory":true"#)
}

/// Whether any ring of this process has the text.
fn is_in_memory(text: &str) -> bool {
    let paths = fs::read_dir("/proc/self/fd").expect("descriptors").flatten().map(|it| it.path());
    let is_ring = |target: std::path::PathBuf| target.to_string_lossy().contains("memfd:plasmid");
    let mut rings = paths.filter(|path| fs::read_link(path).is_ok_and(is_ring)).flat_map(fs::read);
    rings.any(|bytes| String::from_utf8_lossy(&bytes).contains(text))
}

#[test]
fn siblings_share_memory_which_a_secret_seals() -> Result<(), Error> {
    for (name, secret) in [("plain-ring", None), ("sealed-ring", Some(Secret::new(new_secret()?)?))]
    {
        let start = |is_on| ready(builder(name).secrets(secret.clone()).shared_memory(is_on));
        let [without, a, b] = [start(false)?, start(true)?, start(true)?];
        wait_until(|| has_ring(&a) && has_ring(&b));
        b.host().shared().set("key", name)?;
        for node in [&a, &without] {
            wait_until(|| node.host().shared().get("key") == Ok(Some(name.into())));
        }
        wait_until(|| is_in_memory(name) == secret.is_none());
        assert!(!has_ring(&without));
        a.close()?;
        wait_until(|| !has_ring(&b));
    }
    Ok(())
}
