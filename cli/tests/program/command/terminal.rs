//! The output on a terminal.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::process::Command;

use crate::cluster::{Cluster, finish, listen, plasmid};

/// Returns what the command prints on a terminal.
fn on_terminal(mut command: Command) -> String {
    let terminal = nix::pty::openpty(None, None).expect("a terminal");
    let end = || terminal.slave.try_clone().expect("a descriptor");
    command.env("TERM", "xterm").stdout(end()).stderr(end()).status().expect("the command runs");
    // The children of other tests can inherit the terminal, so the end of the output needs a mark.
    File::from(end()).write_all(&[3]).expect("room for a byte");
    let mut bytes = Vec::new();
    BufReader::new(File::from(terminal.master)).read_until(3, &mut bytes).expect("output");
    assert_eq!(bytes.pop(), Some(3));
    let text = String::from_utf8(bytes).expect("UTF-8").replace("\r\n", "\n");
    // A slow command first shows its progress, and then erases that line.
    text.rsplit("\r\x1b[K").next().unwrap_or_default().to_owned()
}

#[test]
fn a_terminal_gets_tables_and_no_control_characters() {
    let cluster = Cluster::of(1);
    cluster.host().shared().set("日本", "\x1b[2J\u{9b}\u{202e}").expect("a write");
    cluster.host().shared().set("k", b"\xff").expect("a write");
    let escaped = r"\u{1b}[2J\u{9b}\u{202e}";
    assert_eq!(on_terminal(cluster.command(&["get", "日本"])), format!("{escaped}\n"));
    let mut list = cluster.command(&["list"]);
    list.env("NO_COLOR", "1");
    assert_eq!(
        on_terminal(list),
        format!("KEY   TTL  VALUE\nk          \\xff\n日本       {escaped}\n")
    );
    let members = on_terminal(cluster.command(&["members"]));
    assert!(members.contains("\x1b[32malive"));
    assert!(members.trim_end().ends_with(env!("CARGO_PKG_VERSION")), "{members}");
    let confirmation = on_terminal(cluster.command(&["set", "k", "v"]));
    assert!(confirmation.ends_with("Set 'k', confirmed by 1 member.\n"), "{confirmation}");
}

#[test]
fn a_long_wait_shows_progress() {
    let (cluster, (_silent, seed)) = (Cluster::of(0), listen());
    let terminal = nix::pty::openpty(None, None).expect("a terminal");
    let mut get = cluster.command(&["get", "k", "--seed", &seed]);
    let mut child = get.env("TERM", "xterm").stderr(terminal.slave).spawn().expect("a start");
    let mut start = [0; 23];
    File::from(terminal.master).read_exact(&mut start).expect("output");
    child.kill().and_then(|()| child.wait()).expect("the command ends");
    assert_eq!(&start, b"\r\x1b[KJoining the cluster");

    let mut get =
        plasmid(&["get", "k", "--timeout=1s", "--cluster", &cluster.name, "--seed", &seed]);
    let ran = finish(get.env("TERM", "xterm"), b"").fails(3, "found no node");
    assert!(!ran.error.contains("Joining"), "{ran:?}");
}
