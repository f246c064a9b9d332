//! Runs the examples from the two headers as two processes, which must discover each other.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::Duration;

use crate::toolchain::{Language, Linking, build, prefix};

/// A running example program. It is killed on drop.
struct Member {
    process: Child,
    lines: Receiver<String>,
}

impl Member {
    fn start(program: &Path, arguments: &[&str]) -> Member {
        let mut process = Command::new(program)
            .args(arguments)
            .stdout(Stdio::piped())
            .spawn()
            .expect("the program runs");
        let output = BufReader::new(process.stdout.take().expect("a pipe"));
        let (sender, lines) = channel();
        thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                if sender.send(line).is_err() {
                    break;
                }
            }
        });
        Member { process, lines }
    }

    /// The first two lines that the process prints, sorted.
    fn lines(&self) -> [String; 2] {
        // The timeout keeps the test from hanging if the program prints nothing.
        let next = |_| self.lines.recv_timeout(Duration::from_secs(60)).expect("a line");
        let mut lines = [0, 1].map(next);
        lines.sort_unstable();
        lines
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn members_set_the_flag_and_learn_from_each_other() {
    let in_c = build("examples/member.c", Language::C("c99"), Linking::Shared, prefix());
    let in_cpp = build("examples/member.cpp", Language::Cpp("c++17"), Linking::Shared, prefix());
    let cluster = format!("members-{}", std::process::id());
    for program in [&in_c, &in_cpp] {
        let lines = Member::start(program, &[&cluster, "on"]).lines();
        assert!(lines[1].ends_with(": sale is on"), "{lines:?}");
    }
    let members = [in_c, in_cpp].map(|program| Member::start(&program, &[&cluster]));
    let [first, second] = members.each_ref().map(Member::lines);
    assert!(first.iter().all(|line| line.ends_with(": load is 17")), "{first:?}");
    assert!(first[0] != first[1] && first == second, "{first:?} {second:?}");
}
