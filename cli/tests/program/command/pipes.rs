//! The output into pipes and files.

use std::fs::File;

use crate::cluster::{Cluster, finish, plasmid};

#[test]
fn a_closed_pipe_ends_a_command_quietly() {
    let cluster = Cluster::of(1);
    cluster.host().shared().set("k", vec![b'x'; 1 << 20]).expect("a write");
    for line in ["get k", "list", "export", "watch", "completions bash"] {
        let (reader, writer) = std::io::pipe().expect("a pipe");
        drop(reader);
        let ran = finish(cluster.command(&line.split(' ').collect::<Vec<_>>()).stdout(writer), b"");
        assert_eq!((ran.code, &*ran.error), (Some(0), ""), "{line}");
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs /dev/full")]
fn a_full_disk_fails_a_command() {
    let cluster = Cluster::of(1);
    cluster.host().shared().set("k", vec![b'x'; 1 << 20]).expect("a write");
    let full = File::create("/dev/full").expect("a device");
    finish(cluster.command(&["export"]).stdout(full), b"").fails(2, "cannot write the output");
}

#[test]
fn completions_know_the_generated_flags() {
    assert!(finish(&mut plasmid(&["completions", "bash"]), b"").ok().contains("--secrets-file"));
}
