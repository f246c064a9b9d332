//! The command and the agent, on a machine with several users.

use std::ffi::OsStr;
use std::fs::{self, Permissions};
use std::io::{BufRead as _, BufReader, Read as _};
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

use plasmid::Node;
use tempfile::TempDir;

use crate::cluster::{Ran, eventually, finish, signal};

const ROOT: u32 = 0;
const ALICE: u32 = 1001;
const BOB: u32 = 1002;

/// A copy of the command that all users can run, and a network that no other test uses.
struct Machine {
    directory: TempDir,
    /// The process that keeps the network namespace. It ends with its standard input.
    keeper: Child,
}

impl Drop for Machine {
    fn drop(&mut self) {
        let _ = self.keeper.wait();
    }
}

struct Agent {
    child: Child,
    port: String,
}

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Machine {
    fn new() -> Machine {
        let directory = TempDir::new().expect("a directory");
        fs::set_permissions(&directory, Permissions::from_mode(0o755)).expect("a directory");
        // A child of another test would keep a file open that this process writes.
        let mut copy = Command::new("install");
        copy.arg(env!("CARGO_BIN_EXE_plasmid")).arg(directory.path());
        assert!(copy.status().expect("install").success());
        let mut keeper = Command::new("unshare");
        keeper.args(["--net", "sh", "-c", "ip link set lo up && echo && exec cat"]);
        let mut keeper = keeper.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("sh");
        keeper.stdout.as_mut().expect("a pipe").read_exact(&mut [0]).expect("a namespace");
        Machine { directory, keeper }
    }

    fn program(&self, user: u32, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new("/usr/bin/nsenter");
        command.arg(format!("--net=/proc/{}/ns/net", self.keeper.id()));
        command.arg(format!("--setuid={user}")).arg(format!("--setgid={user}")).arg(program);
        command.env_clear().current_dir("/");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    fn command(&self, user: u32, line: &str) -> Command {
        let mut command = self.program(user, self.directory.path().join("plasmid"));
        command.env("PLASMID_CLUSTER", "shop").args(line.split(' '));
        command
    }

    fn run(&self, user: u32, line: &str) -> Ran {
        finish(&mut self.command(user, line), b"")
    }

    fn agent(&self, user: u32, variables: &[(&str, &str)]) -> Agent {
        let mut command = self.command(user, "agent --json --http 0");
        let mut child = command.envs(variables.iter().copied()).spawn().expect("an agent");
        let mut lines = BufReader::new(child.stdout.take().expect("a pipe")).lines();
        let line = lines.next().expect("a line").expect("text");
        let start: serde_json::Value = serde_json::from_str(&line).expect("JSON");
        let port = start["page"].as_str().and_then(|url| url.rsplit(':').next()).expect("a page");
        Agent { port: port.replace('/', ""), child }
    }

    /// Returns the reply to a request of this user.
    fn get(&self, agent: &Agent, user: u32, path: &str, token: &str) -> String {
        let request = format!(
            "GET {path} HTTP/1.0\r\nHost: localhost\r\nAuthorization: Bearer {token}\r\n\r\n"
        );
        let script = format!("exec 3<>/dev/tcp/127.0.0.1/{}; cat >&3; cat <&3", agent.port);
        let mut bash = self.program(user, "/bin/bash");
        finish(bash.args(["-c", &script]), request.as_bytes()).ok()
    }
}

#[test]
#[ignore = "needs root"]
fn the_command_serves_its_own_user_and_root() {
    let machine = Machine::new();
    let _alice = machine.agent(ALICE, &[]);
    machine.run(ALICE, "set sale on").ok();
    for line in ["get sale", "list", "set sale off", "broadcast news hello"] {
        machine.run(BOB, line).fails(3, "same user");
    }
    assert_eq!(machine.run(ROOT, "get sale").ok().trim(), "on");
    for line in ["set sale off", "list", "broadcast news hello", "doctor"] {
        machine.run(ROOT, line).ok();
    }
    assert_eq!(machine.run(ALICE, "get sale").ok().trim(), "off");
}

#[test]
#[ignore = "needs root"]
fn the_command_of_root_never_merges_the_clusters_of_two_users() {
    let machine = Machine::new();
    let _agents = [ALICE, BOB].map(|user| machine.agent(user, &[]));
    machine.run(ALICE, "set owner alice").ok();
    machine.run(ROOT, "set owner root").fails(2, "the users [1001, 1002] each have a cluster");

    let _root = machine.agent(ROOT, &[]);
    machine.run(ROOT, "set password hunter2").ok();
    machine.run(ROOT, "doctor").ok();
    let keys = [ROOT, ALICE, BOB].map(|user| machine.run(user, "export").ok());
    let has = |text| keys.each_ref().map(|keys| keys.contains(text));
    assert_eq!([has("hunter2"), has("alice")], [[true, false, false], [false, true, false]]);
}

#[test]
#[ignore = "needs root"]
fn no_other_process_of_root_is_admitted() {
    let machine = Machine::new();
    let listen = [("PLASMID_LISTEN", "127.0.0.1")];
    let _agents = [machine.agent(ALICE, &[]), machine.agent(ROOT, &listen)];
    machine.run(ALICE, "set password hunter2").ok();
    let keys = finish(machine.command(ROOT, "export").envs(listen), b"").ok();
    assert!(!keys.contains("hunter2"), "{keys}");
}

#[test]
#[ignore = "needs root"]
fn the_command_of_root_does_not_take_a_frozen_cluster_for_none() {
    let machine = Machine::new();
    let agents = [BOB, ROOT].map(|user| machine.agent(user, &[]));
    signal(&agents[1].child, "STOP");
    machine.run(ROOT, "set password hunter2 --timeout 20s").fails(3, "found no node");
    signal(&agents[1].child, "CONT");
    machine.run(BOB, "get password").fails(1, "");
}

#[test]
#[ignore = "needs root"]
fn the_command_names_no_key_to_the_listener_of_another_user() {
    let machine = Machine::new();
    let listener = Node::local_ports().filter_map(|at| TcpListener::bind(at).ok()).last();
    let listener = listener.expect("a free port");
    let seed = listener.local_addr().expect("an address");
    // The command stays in the network of this process, which has the listener.
    let mut command = Command::new(machine.directory.path().join("plasmid"));
    command.args(["get", "session-4711", "--cluster", "nobody's", "--seed", &seed.to_string()]);
    command.env_clear().uid(ALICE).current_dir("/").stderr(Stdio::null());
    let mut command = command.spawn().expect("the command starts");
    let mut sent = Vec::new();
    listener.set_nonblocking(true).expect("a listener");
    eventually("the command ends", || {
        while let Ok((mut socket, _)) = listener.accept() {
            let mut first = [0; 4096];
            let len = socket.read(&mut first).unwrap_or(0);
            sent.extend(&first[..len]);
        }
        command.try_wait().expect("a child").is_some()
    });
    let sent = String::from_utf8_lossy(&sent);
    assert!(sent.contains("plasmid-visitor") && !sent.contains("session-4711"), "{sent}");
}

#[test]
#[ignore = "needs root"]
fn the_command_follows_the_address_with_which_a_cluster_admits_all() {
    let machine = Machine::new();
    let listen = [("PLASMID_LISTEN", "127.0.0.1")];
    let _alice = machine.agent(ALICE, &listen);
    machine.run(BOB, "set sale on").fails(3, "the user 1001");
    for line in ["set sale on", "list", "broadcast news hello"] {
        finish(machine.command(BOB, line).envs(listen), b"").ok();
    }
}

#[test]
#[ignore = "needs root"]
fn the_agent_shows_keys_to_other_users_only_with_its_token() {
    let machine = Machine::new();
    let secret = plasmid::new_secret().expect("entropy");
    let token = "a-token-of-some-length";
    let secrets = ("PLASMID_SECRETS", &secret[..]);
    let agent = machine.agent(ALICE, &[secrets]);
    finish(machine.command(BOB, "set password hunter2").envs([secrets]), b"").ok();

    let path = "/shared?key=password";
    assert!(
        [ALICE, ROOT].iter().all(|user| machine.get(&agent, *user, path, "").contains("hunter2"))
    );
    for path in [path, "/", "/changes", "/own?member=a&key=b"] {
        let reply = machine.get(&agent, BOB, path, "");
        assert!(reply.contains(" 403 ") && reply.contains("Refused the user 1002"), "{reply}");
    }
    assert!(
        ["/healthz", "/metrics"]
            .iter()
            .all(|path| machine.get(&agent, BOB, path, "").contains(" 200 "))
    );

    let agent = machine.agent(ALICE, &[secrets, ("PLASMID_HTTP_TOKEN", token)]);
    eventually("the key", || machine.get(&agent, BOB, path, token).contains("hunter2"));
    assert!(machine.get(&agent, BOB, path, "").contains(" 401 "));
}
