//! A cluster with a name of its own, and the command that talks to it.

use std::ffi::OsStr;
use std::io::{Read as _, Write as _};
use std::net::TcpListener;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use plasmid::{Config, Host, MemberState, Node, NodeBuilder, Rounds};

/// Only a test that fails waits this long.
pub(crate) const PATIENCE: Duration = Duration::from_secs(120);

#[track_caller]
pub(crate) fn eventually(what: &str, mut is_true: impl FnMut() -> bool) {
    let start = Instant::now();
    while !is_true() {
        assert!(start.elapsed() < PATIENCE, "never true: {what}");
        thread::sleep(Duration::from_millis(10));
    }
}

/// The command, without the variables of the machine.
pub(crate) fn plasmid(arguments: &[impl AsRef<OsStr>]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_plasmid"));
    command.env_clear().env("PATH", "/usr/bin:/bin").args(arguments);
    // The sockets of Windows need this variable.
    command.envs(std::env::var_os("SystemRoot").map(|path| ("SystemRoot", path)));
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
}

/// The result of a command.
#[derive(Debug)]
pub(crate) struct Ran {
    pub(crate) code: Option<i32>,
    pub(crate) out: Vec<u8>,
    pub(crate) error: String,
}

pub(crate) fn finish(command: &mut Command, input: &[u8]) -> Ran {
    let mut child = command.spawn().expect("the command starts");
    // The command may refuse the input before its end.
    let _ = child.stdin.take().expect("a pipe").write_all(input);
    let output = child.wait_with_output().expect("the command ends");
    let error = String::from_utf8(output.stderr).expect("messages are UTF-8");
    Ran { code: output.status.code(), out: output.stdout, error }
}

impl Ran {
    pub(crate) fn text(&self) -> String {
        String::from_utf8_lossy(&self.out).into_owned()
    }

    #[track_caller]
    pub(crate) fn ok(self) -> String {
        assert_eq!(self.code, Some(0), "{}{}", self.text(), self.error);
        self.text()
    }

    #[track_caller]
    pub(crate) fn fails(self, code: i32, message: &str) -> Ran {
        let has_failed = self.code == Some(code) && self.error.contains(message);
        assert!(has_failed, "{} {self:?}", self.text());
        self
    }
}

pub(crate) struct Cluster {
    pub(crate) name: String,
    pub(crate) nodes: Vec<Node>,
}

impl Cluster {
    /// Starts members with the ids `m0`, `m1` and so on.
    pub(crate) fn of(members: usize) -> Cluster {
        let name = format!("test-{:x}", plasmid::new_process().expect("entropy").nonce);
        let mut cluster = Cluster { name, nodes: Vec::new() };
        (0..members).for_each(|at| cluster.add(&format!("m{at}"), |node| node));
        cluster
    }

    /// Starts a member, and waits until all members know it.
    pub(crate) fn add(&mut self, id: &str, configure: impl FnOnce(NodeBuilder) -> NodeBuilder) {
        let node = configure(Node::builder(&self.name).id(id)).start().expect("a node");
        node.wait_ready(PATIENCE).expect("an end of the search");
        self.nodes.push(node);
        eventually("the members know each other", || {
            self.nodes.iter().all(|node| {
                let members = node.members().expect("members");
                members.iter().filter(|one| one.state == MemberState::Alive).count()
                    == self.nodes.len()
            })
        });
    }

    pub(crate) fn host(&self) -> &Host {
        self.nodes[0].host()
    }

    /// Runs a round of gossip between the first member and a host that is no node.
    pub(crate) fn meet(&self, host: &Host) {
        let mut message = Some(host.initiate(1 << 16).expect("a Syn"));
        for receiver in [self.host(), host].into_iter().cycle() {
            let Some(bytes) = message else { break };
            message = receiver.receive(&bytes, 1 << 16).expect("a valid message").message;
        }
    }

    pub(crate) fn command(&self, arguments: &[impl AsRef<OsStr>]) -> Command {
        let mut command = plasmid(&["--timeout", "2m", "--cluster", &self.name]);
        command.args(arguments);
        command
    }

    /// Runs the command with the words of `line`.
    pub(crate) fn run(&self, line: &str) -> Ran {
        self.feed(line, b"")
    }

    pub(crate) fn feed(&self, line: &str, input: &[u8]) -> Ran {
        finish(&mut self.command(&line.split(' ').collect::<Vec<_>>()), input)
    }

    /// Runs a command that only its timeout ends, until the result `is_expected`. The timeout
    /// grows, because on a slow machine a short one ends an earlier step of the command.
    #[track_caller]
    pub(crate) fn time_out(&self, line: &str, is_expected: impl Fn(&Ran) -> bool) -> Ran {
        let mut seconds = 1;
        loop {
            let mut command =
                plasmid(&["--timeout", &format!("{seconds}s"), "--cluster", &self.name]);
            let ran = finish(command.args(line.split(' ')), b"");
            if is_expected(&ran) {
                return ran;
            }
            assert!(ran.code != Some(0) && seconds < 60, "{} {ran:?}", ran.text());
            seconds *= 2;
        }
    }

    pub(crate) fn config(&self) -> Config {
        Config { cluster: self.name.clone().into(), ..Config::default() }
    }
}

pub(crate) fn shared(host: &Host, key: impl AsRef<[u8]>) -> Option<Vec<u8>> {
    host.shared().get(key).expect("an open host")
}

/// Opens a free port, and returns it with its address. By itself, it answers nobody.
pub(crate) fn listen() -> (TcpListener, String) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address").to_string();
    (listener, address)
}

/// Sends a signal, such as `TERM`.
pub(crate) fn signal(child: &Child, name: &str) {
    let kill = format!("kill -{name} {}", child.id());
    assert!(Command::new("sh").args(["-c", &kill]).status().expect("sh").success());
}

/// Answers connections with a host that is no node, so it publishes no limits and its clock can be
/// set. Calls `before` before it handles each message. Returns the address.
pub(crate) fn serve(host: Host, before: impl FnMut(&Host) + Send + 'static) -> String {
    let (listener, address) = listen();
    let before = Arc::new(Mutex::new(before));
    thread::spawn(move || {
        for mut socket in listener.incoming().flatten() {
            let (host, before) = (host.clone(), before.clone());
            thread::spawn(move || {
                let mut exchange = host.exchange(Rounds::Many).expect("an open host");
                let mut buffer = [0; 4096];
                while let Ok(len @ 1..) = socket.read(&mut buffer) {
                    let mut before = before.lock().expect("no panic");
                    // One read can bring several messages, so the host gets single bytes.
                    for byte in buffer[..len].chunks(1) {
                        before(&host);
                        let Ok(()) = exchange.receive(byte) else { return };
                    }
                    let answer = exchange.transmit(usize::MAX).expect("an open host");
                    drop(before);
                    let Ok(()) = socket.write_all(&answer) else { return };
                }
            });
        }
    });
    address
}

/// An address at which nothing listens. Only root could open its port.
pub(crate) const CLOSED_PORT: &str = "127.0.0.1:1";

pub(crate) fn now() -> Duration {
    std::time::SystemTime::UNIX_EPOCH.elapsed().expect("a time after 1970")
}
