//! Files on the real file system: locking, permissions, and foreign or invalid files.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use plasmid::{Config, Disk as _, DurableState, Error, FileDisk, FileError, Host};
use plasmid_tests::checksum::fix_checksum;
use plasmid_tests::kit::{next_warning, process};

/// A temporary directory that is removed on drop.
struct TempDir(PathBuf);

impl TempDir {
    fn new(name: &str) -> TempDir {
        let path = std::env::temp_dir().join(format!("plasmid-{name}-{}", std::process::id()));
        fs::create_dir_all(&path).expect("a directory");
        TempDir(path)
    }

    fn file(&self) -> PathBuf {
        self.0.join("state")
    }
}

impl Drop for TempDir {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

fn open_as(id: &str, config: Config, path: &Path) -> Result<Host, Error> {
    Host::open(id, config, DurableState::new(path).with_process(process(1, 1)))
}

fn open(path: &Path) -> Result<Host, Error> {
    open_as("a", Config::default(), path)
}

/// Creates a file in which `color` is `red`.
fn write(path: &Path) {
    open(path).expect("the file opens").set("color", "red").expect("within the limits");
}

fn color(path: &Path) -> Option<Vec<u8>> {
    open(path).expect("the file opens").get("color").expect("a usable host")
}

/// Returns the error of a file that must have been refused.
fn refusal(opened: Result<Host, Error>) -> FileError {
    match opened {
        Err(Error::File { error, .. }) => error,
        other => panic!("the file is not refused: {other:?}"),
    }
}

#[test]
fn only_one_host_uses_a_file() {
    let dir = TempDir::new("once");
    let first = open(&dir.file()).expect("the file opens");
    assert_eq!(refusal(open(&dir.file())), FileError::InUse);
    first.close().expect("the disk works");
    let second = open(&dir.file()).expect("the file is free");
    assert_eq!(first.set("k", "v"), Err(Error::Closed));
    // The first host has no lock any more, so it cannot release that of the second one.
    drop(first);
    assert_eq!(refusal(open(&dir.file())), FileError::InUse);
    drop(second);
    open(&dir.file()).expect("the file is free");
}

#[cfg(unix)]
#[test]
fn a_symbolic_link_leads_to_the_same_lock() {
    let dir = TempDir::new("link");
    let (path, link) = (dir.file(), dir.0.join("link"));
    write(&path);
    std::os::unix::fs::symlink(&path, &link).expect("a link");
    let first = open(&path).expect("the file opens");
    assert_eq!(refusal(open(&link)), FileError::InUse);
    drop(first);
    // The host replaces the file, and not the link.
    let host = open(&link).expect("the file opens");
    host.set("color", "blue").expect("within the limits");
    drop(host);
    assert_eq!(color(&path), Some(b"blue".to_vec()));
}

/// Files with similar names do not disturb each other. The names of the lock file and of the
/// temporary file are reserved.
#[test]
fn similar_names_are_different_files() {
    let dir = TempDir::new("reserved");
    let neighbours = ["state-new", "state.new", "state-lock", "state~"].map(|n| dir.0.join(n));
    neighbours.iter().for_each(|path| write(path));
    write(&dir.file());
    for path in &neighbours {
        assert_eq!(color(path), Some(b"red".to_vec()));
    }
    for reserved in ["state.plasmid-new", "state.plasmid-lock"] {
        let error = refusal(open(&dir.0.join(reserved)));
        let is_reserved =
            matches!(error, FileError::Io { kind: io::ErrorKind::InvalidFilename, .. });
        assert!(is_reserved, "{error:?}");
    }
}

/// If the temporary file cannot replace the current one, the disk removes it.
#[test]
fn an_unfinished_file_is_removed() {
    let dir = TempDir::new("unfinished");
    let place = dir.0.join("place");
    let mut disk = FileDisk::open(&place).expect("the place is free");
    disk.create().expect("a file");
    // A file cannot replace a directory.
    fs::create_dir_all(place.join("in the way")).expect("a directory");
    disk.replace().expect_err("there is a directory");
    let new = dir.0.join("place.plasmid-new");
    assert!(new.exists());
    disk.discard();
    assert!(!new.exists());
}

/// Opening a file replaces it, which must not change its permissions.
#[cfg(unix)]
#[test]
fn a_new_file_has_the_permissions_of_the_old_one() {
    use std::os::unix::fs::PermissionsExt as _;
    let dir = TempDir::new("permissions");
    let path = dir.file();
    write(&path);
    // The last mode is read-only.
    for mode in [0o600, 0o640, 0o666, 0o444] {
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("a file");
        let before = fs::read(&path).expect("a file");
        assert_eq!(color(&path), Some(b"red".to_vec()));
        assert_ne!(fs::read(&path).expect("a file")[..40], before[..40]);
        let found = fs::metadata(&path).expect("a file").permissions().mode() & 0o777;
        assert_eq!(found, mode);
    }
}

#[cfg(unix)]
#[test]
fn a_new_file_is_private() {
    use std::os::unix::fs::PermissionsExt as _;
    let dir = TempDir::new("private");
    write(&dir.file());
    assert_eq!(fs::metadata(dir.file()).expect("a file").permissions().mode() & 0o777, 0o600);
}

#[test]
fn a_foreign_damaged_or_newer_file_is_refused_and_not_changed() {
    let dir = TempDir::new("foreign");
    let path = dir.file();
    write(&path);
    let intact = fs::read(&path).expect("a file");
    let refused = |bytes: &[u8]| {
        fs::write(&path, bytes).expect("a file");
        let error = refusal(open(&path));
        assert_eq!(fs::read(&path).expect("a file"), bytes);
        error
    };
    assert_eq!(refused(b"key = value\n"), FileError::NotAState);
    assert_eq!(refused(b""), FileError::Damaged { at: 0 });
    assert_eq!(refused(&intact[..30]), FileError::Damaged { at: 0 });
    // Flip a bit in the first frame, which was durable before the last change.
    let mut damaged = intact.clone();
    damaged[80] ^= 1;
    assert_eq!(refused(&damaged), FileError::Damaged { at: 40 });

    // The header contains a format number, and 2 is the newest format.
    assert_eq!(intact[16..20], 2u32.to_le_bytes());
    for (format, error) in [
        (0, FileError::Damaged { at: 0 }),
        (3, FileError::Newer { format: 3 }),
        (u32::MAX, FileError::Newer { format: u32::MAX }),
    ] {
        let mut header = intact[..40].to_vec();
        header[16..20].copy_from_slice(&format.to_le_bytes());
        fix_checksum(&mut header);
        assert_eq!(refused(&[&header, &intact[40..]].concat()), error);
    }

    fs::write(&path, &intact).expect("a file");
    assert_eq!(refusal(open_as("b", Config::default(), &path)), FileError::Foreign);
    let cluster = Config { cluster: b"other".to_vec(), ..Config::default() };
    assert_eq!(refusal(open_as("a", cluster, &path)), FileError::Foreign);
    assert_eq!(color(&path), Some(b"red".to_vec()));
}

/// An error contains the path and explains the problem.
#[test]
fn errors_name_the_file() {
    let dir = TempDir::new("names");
    let text = |path: &Path| open(path).expect_err("the file is refused").to_string();
    let missing = dir.0.join("no/such/dir");
    let expected = format!("cannot open '{}': its directory does not exist", missing.display());
    assert_eq!(text(&missing), expected);
    let expected = format!("cannot read '{}': it is a directory, not a file", dir.0.display());
    assert_eq!(text(&dir.0), expected);
    let path = dir.file();
    let host = open(&path).expect("the file opens");
    let expected = format!(
        "another host has '{}' open: close that host first, or if its process has ended, the \
         children that it has forked",
        path.display()
    );
    assert_eq!(text(&path), expected);
    drop(host);
    fs::write(&path, "key = value").expect("a file");
    let expected = format!("'{}' is not a plasmid state file: choose another path", path.display());
    assert_eq!(text(&path), expected);
}

#[cfg(unix)]
#[test]
fn a_link_to_a_missing_file_is_followed() {
    use std::os::unix::fs::symlink;
    let dir = TempDir::new("dangling");
    let (first, second) = (dir.0.join("first"), dir.0.join("second"));
    symlink("second", &first).expect("a link");
    symlink("volume/state", &second).expect("a link");
    let text = open(&first).expect_err("there is no volume").to_string();
    assert!(text.ends_with("volume/state', whose directory does not exist"), "{text}");

    let target = dir.0.join("volume/state");
    fs::create_dir(dir.0.join("volume")).expect("a directory");
    let host = open(&first).expect("the file opens");
    host.set("color", "red").expect("within the limits");
    assert_eq!(refusal(open(&target)), FileError::InUse);
    drop(host);
    assert!(first.is_symlink() && second.is_symlink());
    assert_eq!(color(&target), Some(b"red".to_vec()));
}

/// A deployment points the link `current` at the next release, while the old one still runs.
#[cfg(unix)]
#[test]
fn a_new_file_stays_in_its_directory_when_a_link_changes() {
    use std::os::unix::fs::{MetadataExt as _, symlink};
    let dir = TempDir::new("current");
    let [old, next, current] = ["old", "next", "current"].map(|name| dir.0.join(name));
    fs::create_dir(&old).expect("a directory");
    fs::create_dir(&next).expect("a directory");
    symlink(&old, &current).expect("a link");
    let host = open(&current.join("state")).expect("the file opens");
    let first_file = fs::File::open(old.join("state")).expect("a file");
    fs::remove_file(&current).expect("a link");
    symlink(&next, &current).expect("a link");
    // These writes make the host replace its file.
    for n in 0..10 {
        host.set("k", [n; 20_000]).expect("the disk works");
    }
    host.set("color", "red").expect("the disk works");
    drop(host);
    assert_eq!(fs::read_dir(&next).expect("a directory").count(), 0);
    assert_eq!(first_file.metadata().expect("a file").nlink(), 0, "the file was not replaced");
    assert_eq!(color(&old.join("state")), Some(b"red".to_vec()));
}

#[cfg(unix)]
#[test]
fn a_host_writes_its_file_again_and_keeps_its_slot_after_its_directory_is_removed() {
    use std::os::unix::fs::PermissionsExt as _;
    for is_relaxed in [false, true] {
        let dir = TempDir::new("removed");
        let state = DurableState::new(dir.file());
        let state = if is_relaxed { state.relaxed() } else { state };
        let host = Host::open("a", Config::default(), state).expect("the file opens");
        host.tick_at(Duration::from_secs(1_800_000_000)).expect("the disk works");
        host.totals("hits/").add("alice", 1, Duration::from_secs(60)).expect("room");
        fs::remove_dir_all(&dir.0).expect("a directory");
        host.close().expect("the disk works");
        assert_eq!(fs::metadata(dir.file()).expect("a file").permissions().mode() & 0o777, 0o600);
        let (sum, shares) = add(&dir.file());
        // A relaxed host has another slot than one that syncs.
        assert_eq!((sum, shares), (2, 1 + u64::from(is_relaxed)));
    }
}

#[cfg(unix)]
#[test]
fn a_host_keeps_its_file_and_warns_when_the_directory_has_moved() {
    let dir = TempDir::new("moved");
    let [old, new] = ["old", "new"].map(|name| dir.0.join(name));
    let open = |dir: &Path| Host::open("a", Config::default(), DurableState::new(dir.join("s")));
    fs::create_dir(&old).expect("a directory");
    let host = open(&old).expect("the file opens");
    host.keep_warnings();
    fs::rename(&old, &new).expect("a free name");
    host.set("key", "late").expect("the disk works");
    let warning = host.change(next_warning).expect("an open host");
    assert!(warning.is_some_and(|text| text.contains("has moved")));
    host.close().expect("the disk works");
    assert!(!old.exists());
    assert_eq!(open(&new).expect("the file opens").get("key"), Ok(Some(b"late".into())));
}

#[cfg(unix)]
#[test]
fn a_file_that_is_moved_over_that_of_a_running_host_is_not_destroyed() {
    let dir = TempDir::new("displaced");
    let open = |path| Host::open("a", Config::default(), DurableState::new(path));
    let host = open(dir.file()).expect("the file opens");
    fs::write(dir.0.join("backup"), "the only backup").expect("room");
    fs::rename(dir.0.join("backup"), dir.file()).expect("a file");
    host.set("key", "late").expect("the disk works");
    host.close().expect("the disk works");
    assert_eq!(open(dir.file()).expect("the file opens").get("key"), Ok(Some(b"late".into())));
    let mut files = fs::read_dir(&dir.0).expect("a directory").flatten();
    assert!(files.any(|file| fs::read(file.path()).is_ok_and(|it| it == b"the only backup")));
}

#[cfg(unix)]
#[test]
#[ignore = "needs root"]
fn new_files_have_the_owner_of_the_old_one() {
    use std::os::unix::fs::{MetadataExt as _, chown};
    let dir = TempDir::new("owner");
    let (path, lock) = (dir.file(), dir.0.join("state.plasmid-lock"));
    write(&path);
    fs::remove_file(&lock).expect("a lock file");
    chown(&path, Some(1234), Some(5678)).expect("only root can give a file to another user");
    write(&path);
    for file in [path, lock] {
        let found = fs::metadata(&file).expect("a file");
        assert_eq!((found.uid(), found.gid()), (1234, 5678), "{file:?}");
    }
}

/// 0.1.5 locks this file in the same way.
#[test]
fn the_lock_is_that_of_the_release() {
    let dir = TempDir::new("flock");
    let host = open(&dir.file()).expect("the file opens");
    let lock = fs::File::create(dir.0.join("state.plasmid-lock")).expect("a file");
    assert!(matches!(lock.try_lock(), Err(fs::TryLockError::WouldBlock)));
    drop(host);
    lock.try_lock().expect("the lock is free");
    assert_eq!(refusal(open(&dir.file())), FileError::InUse);
}

#[cfg(unix)]
#[test]
fn a_path_that_is_no_file_is_explained_and_leaves_nothing() {
    let dir = TempDir::new("no-file");
    fs::create_dir(dir.0.join("folder")).expect("a directory");
    let _socket = std::os::unix::net::UnixListener::bind(dir.0.join("socket")).expect("a socket");
    for (path, cause) in [
        (dir.0.join("folder"), "it is a directory"),
        (dir.0.join("new/"), "it names a directory"),
        (dir.0.join("socket"), "a socket, not a file"),
        ("~/no such directory/state".into(), "only a shell expands ~"),
    ] {
        let text = open(&path).expect_err("the path is refused").to_string();
        assert!(text.contains(cause), "{text}");
    }
    assert_eq!(fs::read_dir(&dir.0).expect("a directory").count(), 2);
    fs::write(dir.file(), "").expect("a file");
    let text = open(&dir.file()).expect_err("the file is refused").to_string();
    assert!(text.contains("If it is empty"), "{text}");
}

/// Adds 1 to a total. Returns its value, and the number of its shares.
fn add(path: &Path) -> (i64, u64) {
    let host = Host::open("a", Config::default(), DurableState::new(path)).expect("it opens");
    host.tick_at(Duration::from_secs(1_800_000_000)).expect("the disk works");
    let sum = host.totals("hits/").add("alice", 1, Duration::from_secs(60)).expect("room");
    (sum, host.read(|host| host.room_of_totals()[1].used).expect("a usable host"))
}

#[test]
fn a_host_continues_the_shares_of_its_file_but_not_those_of_a_copy() {
    let (dir, copy) = (TempDir::new("lineage"), TempDir::new("lineage-copy"));
    assert_eq!([(); 3].map(|()| add(&dir.file())), [(1, 1), (2, 1), (3, 1)]);
    for name in ["state", "state.plasmid-lock"] {
        fs::copy(dir.0.join(name), copy.0.join(name)).expect("a file");
    }
    assert_eq!([(); 2].map(|()| add(&copy.file())), [(4, 2), (5, 2)]);
}

#[test]
fn a_host_without_a_lineage_does_not_take_the_slot_of_a_data_directory() {
    let dir = TempDir::new("no-lineage");
    fs::write(dir.0.join("state.plasmid-lock"), "not a note").expect("room");
    let shares = [1, 2].map(|nonce| {
        let state = DurableState::new(dir.file()).with_process(process(1, nonce));
        let host = Host::open("a", Config::default(), state).expect("the file opens");
        host.change(|host| host.set_slot(7 << 32)).expect("the disk works");
        host.tick_at(Duration::from_secs(1_800_000_000)).expect("the disk works");
        host.totals("hits/").add("alice", 1, Duration::from_secs(60)).expect("room");
        host.read(|host| host.room_of_totals()[1].used).expect("a usable host")
    });
    assert_eq!(shares, [1, 2]);
}

#[test]
fn an_unfinished_rewrite_keeps_the_lineage_but_a_restored_lock_file_does_not() {
    let dir = TempDir::new("killed");
    let run = |steps: usize| {
        let mut disk = FileDisk::open(&dir.file()).expect("the file is free");
        disk.read().and_then(|_| disk.create()).expect("the disk works");
        disk.write(0, &[1 + steps as u8; 40]).expect("room");
        for step in &[FileDisk::sync, FileDisk::replace, FileDisk::sync][..steps] {
            step(&mut disk).expect("the disk works");
        }
        disk.lineage().expect("a lock file that takes notes")
    };
    let first = run(3);
    assert_eq!([0, 1, 2, 3].map(run), [first; 4]);
    // The time in a restored note is older than the last change of its file.
    let lock = dir.0.join("state.plasmid-lock");
    let mut note = fs::read(&lock).expect("a lock file");
    note[8..16].fill(0);
    fs::write(&lock, note).expect("room");
    let second = run(3);
    let lock = fs::File::options().write(true).open(lock).expect("a lock file");
    lock.set_modified(std::time::UNIX_EPOCH).expect("an own file");
    assert!(first != second && second != run(3));
}

#[cfg(unix)]
#[test]
fn a_host_writes_nothing_through_a_lock_file_that_is_a_link() {
    let dir = TempDir::new("linked-lock");
    fs::write(dir.0.join("other"), "").expect("room");
    std::os::unix::fs::symlink("other", dir.0.join("state.plasmid-lock")).expect("a link");
    write(&dir.file());
    assert_eq!(fs::read(dir.0.join("other")).expect("a file"), b"");
}
