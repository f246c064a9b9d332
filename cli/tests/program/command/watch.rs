//! `watch`.

use std::io::{BufRead as _, BufReader, Read};
use std::process::{Child, Command};
use std::sync::mpsc::{Receiver, channel};

use crate::cluster::{Cluster, PATIENCE, eventually};

/// A running watch, with the lines of its output and of its messages.
pub(super) struct Watcher {
    child: Child,
    pub(super) out: Receiver<String>,
    error: Receiver<String>,
}

fn lines(pipe: Option<impl Read + Send + 'static>) -> Receiver<String> {
    let (sender, receiver) = channel();
    let mut lines = BufReader::new(pipe.expect("a pipe")).lines().map_while(Result::ok);
    std::thread::spawn(move || lines.try_for_each(|line| sender.send(line)));
    receiver
}

impl Watcher {
    fn start(cluster: &Cluster, arguments: &[&str]) -> Watcher {
        Watcher::of(cluster.command(&[&["watch"], arguments].concat()))
    }

    pub(super) fn of(mut command: Command) -> Watcher {
        let mut child = command.spawn().expect("a start");
        Watcher { out: lines(child.stdout.take()), error: lines(child.stderr.take()), child }
    }

    fn line(&self) -> String {
        self.out.recv_timeout(PATIENCE).expect("a line")
    }

    fn message(&self) -> String {
        self.error.recv_timeout(PATIENCE).expect("a message")
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn the_state_comes_first_and_then_each_change() {
    let mut cluster = Cluster::of(1);
    cluster.host().shared().set("flags/sale", "on").expect("a write");
    cluster.host().shared().set("other", "x").expect("a write");
    let watcher = Watcher::start(&cluster, &["flags/"]);
    assert_eq!(watcher.line(), "set\tshared\tflags/sale\ton");
    cluster.host().shared().delete("flags/sale").expect("a write");
    assert_eq!(watcher.line(), "delete\tshared\tflags/sale");

    // Only a member with such a key is of interest when it comes or goes.
    cluster.add("m1", |node| node);
    cluster.nodes[1].host().set("flags/own", "a\nb").expect("a write");
    assert_eq!(watcher.line(), "set\tm1\tflags/own\ta\\nb");
    cluster.nodes.pop();
    assert_eq!(watcher.line(), "leave\tm1");
}

#[test]
fn updates_skips_the_state() {
    let cluster = Cluster::of(1);
    cluster.host().shared().set("old", "x").expect("a write");
    let watcher = Watcher::start(&cluster, &["--updates", "--json"]);
    let mut first = None;
    eventually("the watch has started", || {
        cluster.host().shared().set("new", "y").expect("a write");
        first = watcher.out.try_recv().ok();
        first.is_some()
    });
    let expected = r#"{"change":"set","member":"m0","key":"new","value":"y","shared":true}"#;
    assert_eq!(first.as_deref(), Some(expected));
    cluster.host().shared().set("last", "z").expect("a write");
    let mut rest = std::iter::repeat_with(|| watcher.line()).take_while(|it| !it.contains("last"));
    assert!(rest.all(|line| line == expected));
}

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: this needs sh")]
fn a_command_gets_each_change_and_may_fail() {
    let cluster = Cluster::of(1);
    let script = "echo \"$PLASMID_CHANGE $PLASMID_KEY ${PLASMID_VALUE-unset} $PLASMID_MEMBER \
                  $(($(wc -c))) $0\"; exit 7";
    cluster.host().shared().set("k", "$(id)").expect("a write");
    let watcher = Watcher::start(&cluster, &["--shared", "--", "sh", "-c", script, "$HOME"]);
    assert_eq!(watcher.line(), "set k $(id) m0 5 $HOME");
    assert!(watcher.message().contains("set 'k': 'sh' has failed with exit status: 7"));
    for value in [vec![0; 3], vec![b'x'; 200_000]] {
        cluster.host().shared().set("k", &value).expect("a write");
        assert_eq!(watcher.line(), format!("set k unset m0 {} $HOME", value.len()));
        assert!(watcher.message().contains("read standard input"));
        watcher.message();
    }
    cluster.run("watch -- /nowhere").fails(2, "cannot run '/nowhere'");
}

#[cfg(windows)]
#[test]
fn a_variable_of_windows_holds_only_short_unicode_text() {
    let cluster = Cluster::of(1);
    cluster.host().shared().set("k", "on").expect("a write");
    let shell = std::env::var("ComSpec").expect("the path of cmd");
    let watcher = Watcher::start(&cluster, &["--shared", "--", &shell, "/c", "set PLASMID_V"]);
    assert_eq!(watcher.line(), "PLASMID_VALUE=on");
    for value in [vec![0xff], vec![b'x'; 40_000]] {
        cluster.host().shared().set("k", &value).expect("a write");
        while !watcher.message().contains("read standard input") {}
    }
    cluster.host().shared().set(b"\xff", "off").expect("a write");
    while !watcher.message().contains("invalid UTF-8, so read PLASMID_KEY_BASE64") {}
    assert_eq!(watcher.line(), "PLASMID_VALUE=off");
}

#[test]
fn a_lost_cluster_is_reported_and_found_again() {
    let mut cluster = Cluster::of(1);
    let watcher = Watcher::start(&cluster, &[]);
    assert_eq!(watcher.line(), "join\tm0");
    cluster.host().shared().set("old", "x").expect("a write");
    assert_eq!(watcher.line(), "set\tshared\told\tx");
    cluster.nodes.clear();
    assert!(watcher.message().contains("lost the cluster"));
    cluster.add("m1", |node| node);
    assert!(watcher.message().contains("found the cluster again"));
    while watcher.line() != "reset" {}
    assert_eq!(watcher.line(), "join\tm1");
    cluster.host().shared().set("new", "y").expect("a write");
    assert_eq!(watcher.line(), "set\tshared\tnew\ty");
}

#[test]
#[cfg_attr(windows, ignore = "SKIPPED: this needs sh")]
fn a_settled_watch_waits_for_its_cluster_and_runs_only_for_real_changes() {
    let (mut cluster, directory) = (Cluster::of(0), tempfile::tempdir().expect("a directory"));
    let arguments = ["--wait", "--settle", "20ms", "--", "sh", "-c", "echo $(cat)"];
    let watcher = Watcher::start(&cluster, &arguments);
    assert!(watcher.message().contains("waiting for the cluster"));
    cluster.add("m0", |node| node.data_dir(directory.path()));
    cluster.host().shared().set("k", "on").expect("a write");
    assert_eq!(watcher.line(), r#"{"change":"set","key":"k","value":"on","shared":true}"#);

    cluster.host().shared().set("k", "on").expect("a write");
    cluster.nodes.clear();
    while !watcher.message().contains("lost the cluster") {}
    cluster.add("m1", |node| node.data_dir(directory.path()));
    assert!(watcher.message().contains("found the cluster again"));
    cluster.host().commit(plasmid::Batch::new().set("a", "1").set("b", "2")).expect("a write");
    let line = watcher.line();
    assert!(line.matches(r#""member":"m1""#).count() == 2 && !line.contains("true"), "{line}");
}

#[cfg(unix)]
#[test]
fn the_command_gets_a_signal_and_ends_before_the_watch() {
    use std::os::unix::process::ExitStatusExt as _;

    let cluster = Cluster::of(1);
    let script = "trap 'sleep 0.1; kill -0 $PPID && echo got; exit' TERM; echo runs; \
                  while kill -0 $PPID; do sleep 0.05; done";
    let mut watcher = Watcher::start(&cluster, &["--", "sh", "-c", script]);
    assert_eq!(watcher.line(), "runs");
    crate::cluster::signal(&watcher.child, "TERM");
    assert_eq!(watcher.child.wait().expect("a status").signal(), Some(15));
    assert_eq!(watcher.line(), "got");
}

#[cfg(unix)]
#[test]
fn no_change_is_lost_to_a_command_that_hangs_or_is_being_replaced() {
    let (cluster, directory) = (Cluster::of(1), tempfile::tempdir().expect("a directory"));
    let path = directory.path().join("sh");
    let install = || std::os::unix::fs::symlink("/bin/sh", &path).expect("a link");
    install();
    let (program, script) = (path.to_str().expect("text"), "echo $PLASMID_KEY; exec sleep 200");
    let arguments = ["--shared", "--run-timeout", "2s", "--", program, "-c", script];
    let watcher = Watcher::start(&cluster, &arguments);
    cluster.host().shared().set("first", "").expect("a write");
    assert_eq!(watcher.line(), "first");
    std::fs::remove_file(&path).expect("a link");
    cluster.host().shared().set("second", "").expect("a write");
    for part in ["exceeded --run-timeout", "SIGTERM", "cannot start"] {
        assert!(watcher.message().contains(part));
    }
    install();
    assert_eq!(watcher.line(), "second");
    assert!(watcher.message().contains("exceeded --run-timeout"));
}

#[cfg(target_os = "linux")]
#[test]
#[ignore = "needs Python"]
fn the_time_limit_ends_a_stubborn_child_and_the_run_is_repeated() {
    let cluster = Cluster::of(1);
    cluster.host().shared().set("k", "on").expect("a write");
    // The first run leaves a child that holds the lock.
    let file = tempfile::NamedTempFile::new().expect("a file");
    let script = r#"if test -s "$0"; then flock "$0" cat; exit; fi; echo > "$0"
                    (trap '' TERM; flock "$0" sleep 150) & wait"#;
    let limits = ["watch", "--settle", "1ms", "--run-timeout", "2s", "--", "sh", "-c", script];
    // With a terminal, only the time limit gives the command a group of its own.
    let (inner, mut outer) = (cluster.command(&limits), std::process::Command::new("python3"));
    outer.args(["-c", "import pty, sys; pty.spawn(sys.argv[1:])"]);
    // The test can only kill Python, so the command must end with its parent.
    outer.args(["setpriv", "--pdeathsig", "KILL"]).stdin(std::process::Stdio::null());
    outer.arg(inner.get_program()).args(inner.get_args()).arg(file.path());
    let mut child = outer.stdout(std::process::Stdio::piped()).spawn().expect("a start");
    let watcher = Watcher { out: lines(child.stdout.take()), error: channel().1, child };
    assert!((0..9).any(|_| watcher.line().contains(r#""key":"k""#)));
}
