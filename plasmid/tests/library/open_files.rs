//! State files that other programs have open. That matters on Windows.

use std::fs::{self, File};

use plasmid::{Config, DurableState, Host, Inspection};

use crate::helpers::new_path;

/// Opens a file as a backup program would: without letting others delete or replace it.
fn hold(path: &std::path::Path) -> File {
    let mut options = File::options();
    #[cfg(windows)]
    {
        const FILE_SHARE_READ_AND_WRITE: u32 = 3;
        std::os::windows::fs::OpenOptionsExt::share_mode(&mut options, FILE_SHARE_READ_AND_WRITE);
    }
    options.read(true).open(path).expect("a readable file")
}

#[test]
fn a_host_goes_on_after_another_program_has_held_its_file() {
    let path = new_path("held");
    let open = || Host::open("a", Config::default(), DurableState::new(&path)).expect("a host");
    let host = open();
    // Every few of these writes replace the file.
    let write = |round: u8| host.set("k", [round; 30_000]);
    let held = hold(&path);
    for error in (0..5).filter_map(|round| write(round).err()) {
        assert!(
            cfg!(windows) && error.to_string().contains("another program has it open"),
            "{error}"
        );
    }
    drop(held);
    for round in 5..15 {
        write(round).expect("a write");
        Inspection::of(&fs::read(&path).expect("a readable file")).expect("a state file");
    }
    assert!(fs::metadata(&path).expect("a file").len() < 200_000);
    host.close().expect("a close");
    assert_eq!(open().get("k").expect("a host").as_deref(), Some(&[14; 30_000][..]));
}
