//! Runs the Rust examples.

use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use plasmid::{Error, Node, NodeOptions};

#[test]
fn two_hosts_agree() {
    let output = Command::new(env!("CARGO_BIN_EXE_two_hosts")).output().expect("it starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let printed = String::from_utf8_lossy(&output.stdout);
    assert_eq!(printed, "a knows that b's shape is round\nb knows that a's color is red\n");
}

#[test]
fn a_member_publishes_its_load_and_the_flag() -> Result<(), Error> {
    let cluster = format!("member-{}", std::process::id());
    let node = Node::start(&cluster, NodeOptions::default())?;
    let host = node.host();
    let mut member = Command::new(env!("CARGO_BIN_EXE_member"));
    let mut member =
        member.args([&cluster, "on"]).stdout(Stdio::null()).spawn().expect("it starts");

    let has_both = || {
        host.shared().get("sale").is_ok_and(|value| value.as_deref() == Some(b"on"))
            && host.get_from_all("load").is_ok_and(|loads| loads.len() == 1)
    };
    let deadline = Instant::now() + Duration::from_secs(60);
    while !has_both() && Instant::now() < deadline {
        thread::sleep(Duration::from_millis(5));
    }
    member.kill().and_then(|()| member.wait()).expect("it stops");
    assert!(has_both());
    Ok(())
}
