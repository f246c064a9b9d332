//! What a command promises about disks, and about keys that its first member lacks.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use plasmid::{Disk, DurableState, FileDisk, Host, NodeOptions};

use crate::cluster::{Cluster, listen, serve};

fn contains(file: &Path, text: &str) -> bool {
    let bytes = fs::read(file).unwrap_or_default();
    bytes.windows(text.len()).any(|part| part == text.as_bytes())
}

#[test]
fn a_confirmed_write_is_in_every_file_and_data_directory() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut cluster = Cluster::of(0);
    cluster.add("file", |node| node.path(directory.path().join("state")));
    cluster.add("directory", |node| node.data_dir(directory.path().join("data")));
    for at in 0..10 {
        let value = format!("value-{at}");
        cluster.run(&format!("set key {value} --all")).ok();
        let mut files = fs::read_dir(directory.path().join("data")).expect("a directory").flatten();
        assert!(files.any(|file| contains(&file.path(), &value)), "{value}");
        assert!(contains(&directory.path().join("state"), &value), "{value}");
    }
}

/// A real file whose disk can become full.
#[derive(Debug)]
struct Filling {
    file: FileDisk,
    is_full: Arc<AtomicBool>,
}

impl Disk for Filling {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        self.file.read()
    }

    fn create(&mut self) -> io::Result<()> {
        self.file.create()
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        let is_full = self.is_full.load(Ordering::SeqCst);
        if is_full { Err(io::ErrorKind::StorageFull.into()) } else { self.file.write(at, bytes) }
    }

    fn sync(&mut self) -> io::Result<()> {
        self.file.sync()
    }

    fn replace(&mut self) -> io::Result<()> {
        self.file.replace()
    }

    fn sync_place(&mut self) -> io::Result<()> {
        self.file.sync_place()
    }
}

#[test]
fn a_member_with_a_full_disk_confirms_nothing_but_can_be_read() {
    let directory = tempfile::tempdir().expect("a directory");
    let (mut cluster, is_full) = (Cluster::of(0), Arc::new(AtomicBool::new(false)));
    let file = FileDisk::open(&directory.path().join("state")).expect("a file");
    let state = Some(DurableState::on(Filling { file, is_full: is_full.clone() }));
    cluster.add("full", |node| node.options(NodeOptions { state, ..NodeOptions::default() }));
    cluster.run("set sale on").ok();

    is_full.store(true, Ordering::SeqCst);
    cluster.run("set sale off").fails(4, "no member has confirmed");
    assert_eq!(cluster.run("get sale").ok(), "off");
    let finding = "'full' answers, but confirms no writes";
    cluster
        .time_out("doctor", |ran| ran.code != Some(3) && ran.text().contains(finding))
        .fails(1, "problem");

    is_full.store(false, Ordering::SeqCst);
    cluster.run("set sale later").ok();
}

#[test]
fn reads_include_a_node_that_the_first_one_does_not_know() {
    let cluster = Cluster::of(0);
    let seeds = ["a", "b"].map(|id| {
        let host = Host::new(id, cluster.config()).expect("a host");
        host.shared().set(id, "x").expect("a write");
        format!("--seed {}", serve(host, |_| {}))
    });
    let run = |line: &str| cluster.run(&format!("{line} {}", seeds.join(" "))).ok();
    assert_eq!(run("list"), "a\tx\nb\tx\n");
    assert_eq!([run("get a"), run("get b")], ["x", "x"]);
}

#[test]
fn an_export_names_a_silent_seed() {
    let cluster = Cluster::of(0);
    let host = Host::new("a", cluster.config()).expect("a host");
    let (_frozen, frozen_at) = listen();
    let ran = cluster.run(&format!("export --seed {} --seed {frozen_at}", serve(host, |_| {})));
    assert!(ran.error.contains("keys that only such a node has are missing"), "{ran:?}");
}
