//! What a command promises about disks, and about keys that its first member lacks.

use std::fs;
use std::io;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use plasmid::{Disk, DurableState, FileDisk, Host, NodeOptions};

use crate::command::cluster::{Cluster, serve};

fn scratch(cluster: &Cluster) -> PathBuf {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(&cluster.name);
    fs::create_dir_all(&directory).expect("a directory");
    directory
}

fn contains(file: &Path, text: &str) -> bool {
    let bytes = fs::read(file).unwrap_or_default();
    bytes.windows(text.len()).any(|part| part == text.as_bytes())
}

#[test]
fn a_confirmed_write_is_in_every_file_and_data_directory() {
    let mut cluster = Cluster::of(0);
    let directory = scratch(&cluster);
    cluster.add("file", |node| node.path(directory.join("state")));
    cluster.add("directory", |node| node.data_dir(directory.join("data")));
    for at in 0..10 {
        let value = format!("value-{at}");
        cluster.run(&format!("set key {value} --all")).ok();
        let mut files = fs::read_dir(directory.join("data")).expect("a directory").flatten();
        assert!(files.any(|file| contains(&file.path(), &value)), "{value}");
        assert!(contains(&directory.join("state"), &value), "{value}");
    }
    drop(cluster);
    fs::remove_dir_all(directory).expect("a directory");
}

/// A real file whose disk can become full.
#[derive(Debug)]
struct Filling {
    file: FileDisk,
    is_full: Arc<AtomicBool>,
}

impl Filling {
    fn check(&self) -> io::Result<()> {
        let is_full = self.is_full.load(Ordering::SeqCst);
        if is_full { Err(io::ErrorKind::StorageFull.into()) } else { Ok(()) }
    }
}

impl Disk for Filling {
    fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        self.file.read()
    }

    fn create(&mut self) -> io::Result<()> {
        self.file.create()
    }

    fn write(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        self.check().and_then(|()| self.file.write(at, bytes))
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
    let mut cluster = Cluster::of(0);
    let (directory, is_full) = (scratch(&cluster), Arc::new(AtomicBool::new(false)));
    let file = FileDisk::open(&directory.join("state")).expect("a file");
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
    drop(cluster);
    fs::remove_dir_all(directory).expect("a directory");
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
    let frozen = TcpListener::bind("127.0.0.1:0").expect("a port");
    let frozen_at = frozen.local_addr().expect("an address");
    let ran = cluster.run(&format!("export --seed {} --seed {frozen_at}", serve(host, |_| {})));
    assert!(ran.error.contains("keys that only such a node has are missing"), "{ran:?}");
}

#[test]
fn a_capital_m_is_not_taken_for_months() {
    Cluster::of(0).run("set sale on --ttl 10M").fails(2, "M is ambiguous");
}
