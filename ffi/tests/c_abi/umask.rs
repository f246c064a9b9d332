//! Tests that `make install` does not depend on the umask.
#![cfg(target_os = "linux")]

use std::fs;
use std::path::Path;
use std::process::Command;

#[test]
fn all_users_can_read_the_installed_files() {
    let build = Path::new(env!("CARGO_TARGET_TMPDIR")).join("umask");
    // The directory exists only after an earlier run.
    let _ = fs::remove_dir_all(&build);
    fs::create_dir_all(&build).expect("create the directory");
    fs::write(build.join("libplasmid.a"), "").expect("write the library");
    let script = "umask 077 && make -s -f ffi/install.mk install PLASMID_BUILD=\"$0\" \
                  DESTDIR=\"$0/root\" && find \"$0/root\" ! -perm -004";
    let output = Command::new("sh")
        .args(["-c", script])
        .arg(&build)
        .env_remove("MAKEFLAGS")
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(".."))
        .output()
        .expect("run make");
    assert!(output.status.success(), "{output:?}");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "");
}
