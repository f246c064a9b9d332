//! `inspect`.

use std::fs;
use std::path::Path;

use plasmid::{DurableState, Host};

use crate::cluster::{Cluster, Ran, eventually, finish, plasmid, shared};

fn inspect(path: &Path, flags: &[&str]) -> Ran {
    let before = fs::read(path).expect("a file");
    let ran = finish(plasmid(&["inspect"]).arg(path).args(flags), b"");
    assert!(fs::read(path).expect("a file") == before, "the file has changed");
    ran
}

#[test]
fn every_released_format_is_read() {
    let golden = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/vectors/states");
    for (name, title) in [
        ("format_1", "state file of 'a', format 1, intact"),
        ("format_1_killed", "state file of 'a', format 1, intact"),
        ("format_2", "state file of 'a', format 2, intact"),
        ("snapshot_1", "snapshot of 'a', format 1, intact"),
        ("snapshot_1_a18b765", "snapshot of 'a', format 1, intact"),
    ] {
        let text = inspect(&golden.join(name), &["--member", "a"]).ok();
        assert!(text.starts_with(title) && text.contains("\nlast\t1\n"), "{name}: {text}");
    }
}

#[test]
fn what_is_readable_of_a_damaged_file_can_be_imported() {
    let directory = tempfile::tempdir().expect("a directory");
    let (path, copy) = (directory.path().join("state"), directory.path().join("copy"));
    let cluster = Cluster::of(1);
    let host = Host::open("a", cluster.config(), DurableState::new(&path)).expect("a new file");
    for key in ["first", "second", "third"] {
        host.shared().set(key, format!("the {key} value")).expect("a write");
    }
    host.set("own", "1").expect("a write");
    // The host still has the file open.
    assert!(inspect(&path, &[]).ok().contains("3 shared keys"));

    let intact = fs::read(&path).expect("a file");
    let damage = |at: usize| {
        let mut bytes = intact.clone();
        bytes[at] ^= 1;
        fs::write(&copy, bytes).expect("a write");
        inspect(&copy, &["--export"]).fails(1, "is damaged")
    };
    // The magic number, the header, its checksum, and the frame that has the host's id.
    for at in [0, 30, 37, 75] {
        assert_eq!(damage(at).text().matches(" value").count(), 3, "{at}");
    }
    let second = intact.windows(10).position(|part| part == b"the second").expect("the value");
    cluster.feed("import -", &damage(second).out).ok();
    assert_eq!(cluster.run("list").ok(), "first\tthe first value\nthird\tthe third value\n");
    assert_eq!(inspect(&copy, &["--export", "--member", "a"]).text(), "{\n  \"own\": \"1\"\n}\n");
}

#[test]
fn the_files_of_a_data_directory_and_snapshots_of_any_cluster_are_read() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut cluster = Cluster::of(0);
    cluster.add("m0", |node| node.data_dir(directory.path()));
    cluster.host().shared().set("sale", "on").expect("a write");
    let snapshot = cluster.host().snapshot().expect("a snapshot");
    drop(cluster);
    fs::write(directory.path().join("snapshot"), &snapshot).expect("a write");
    let files: Vec<_> = fs::read_dir(directory.path()).expect("a directory").flatten().collect();
    assert_eq!(files.len(), 2);
    for file in files {
        assert_eq!(inspect(&file.path(), &["--export"]).ok(), "{\n  \"sale\": \"on\"\n}\n");
    }
    let from_input = |bytes: &[u8]| finish(&mut plasmid(&["inspect", "-"]), bytes);
    from_input(&snapshot[..snapshot.len() - 1]).fails(1, "is damaged");
    from_input(&[b'x'; 100]).fails(2, "is not a state file");
    finish(plasmid(&["inspect"]).arg(directory.path()), b"").fails(2, "is a directory");
}

#[test]
fn a_deleted_key_in_an_old_data_directory_is_set_aside_and_can_be_imported() {
    let directory = tempfile::tempdir().expect("a directory");
    let mut cluster = Cluster::of(1);
    cluster.add("m1", |node| node.data_dir(directory.path()));
    cluster.run("set guest allowed --all").ok();
    cluster.run("set sale on --all").ok();
    drop(cluster.nodes.pop());
    cluster.run("delete guest").ok();
    let keys = cluster.host().shared();
    for session in 0..cluster.config().remembered {
        keys.delete(format!("session/{session}")).expect("a write");
    }

    cluster.add("m1", |node| node.data_dir(directory.path()));
    eventually("the key is set aside", || shared(cluster.nodes[1].host(), "guest").is_none());
    drop(cluster.nodes.pop());
    assert_eq!(cluster.run("list").ok(), "sale\ton\n");
    let file = fs::read_dir(directory.path()).expect("a directory").flatten().next();
    let file = file.expect("the file of m1").path();
    assert_eq!(inspect(&file, &["--export"]).text(), "{\n  \"sale\": \"on\"\n}\n");
    cluster.feed("import -", &inspect(&file, &["--set-aside", "--export"]).out).ok();
    assert_eq!(cluster.run("list").ok(), "guest\tallowed\nsale\ton\n");
}
