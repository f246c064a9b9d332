//! Starts agents, and speaks HTTP to them without a library, which would correct bad requests.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::process::{Child, Command, ExitStatus};

use crate::cluster::{PATIENCE, eventually, plasmid, signal};

#[track_caller]
pub(crate) fn until(condition: impl FnMut() -> bool) {
    eventually("the condition", condition);
}

pub(crate) fn unique_name() -> String {
    plasmid::new_secret().expect("random numbers")[..32].to_owned()
}

pub(crate) fn command(cluster: &str, arguments: &[&str]) -> Command {
    plasmid(&[&["agent", "--cluster", cluster], arguments].concat())
}

pub(crate) struct Agent {
    pub(crate) child: Child,
    /// The lines that the agent has printed at its start.
    pub(crate) introduction: String,
}

impl Agent {
    /// Starts an agent with HTTP on a free port, in a cluster of its own.
    pub(crate) fn start(arguments: &[&str]) -> Agent {
        Agent::spawn(command(&unique_name(), arguments).args(["--http", "0"]))
    }

    pub(crate) fn spawn(command: &mut Command) -> Agent {
        let has = |flag: &str| command.get_args().any(|argument| argument == flag);
        let lines = if has("--json") { 1 } else { 3 + usize::from(has("--http")) };
        let mut child = command.spawn().expect("the program");
        let output = BufReader::new(child.stdout.take().expect("a pipe")).lines().take(lines);
        let introduction = output.map(|line| line.expect("text") + "\n").collect();
        Agent { child, introduction }
    }

    pub(crate) fn port(&self) -> u16 {
        let (_, rest) = self.introduction.rsplit_once(':').expect("a URL");
        rest.split('/').next().and_then(|port| port.parse().ok()).expect("a port")
    }

    /// Sends a signal, and returns the exit status and the rest of the log.
    pub(crate) fn stop(&mut self, name: &str) -> (ExitStatus, String) {
        signal(&self.child, name);
        let mut log = String::new();
        self.child.stderr.take().expect("a pipe").read_to_string(&mut log).expect("text");
        (self.child.wait().expect("a status"), log)
    }

    /// Sends the head of a request, such as `GET /`. HTTP/1.0 keeps the reply free of chunks.
    pub(crate) fn open(&self, request: &str, headers: &[&str]) -> TcpStream {
        let has_host = headers.iter().any(|header| header.starts_with("Host:"));
        let host = if has_host { "" } else { "Host: localhost\r\n" };
        let headers: String = headers.iter().flat_map(|header| [header, "\r\n"]).collect();
        self.connect(format!("{request} HTTP/1.0\r\n{host}{headers}\r\n").as_bytes())
    }

    pub(crate) fn connect(&self, bytes: &[u8]) -> TcpStream {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port())).expect("a connection");
        stream.set_read_timeout(Some(PATIENCE)).expect("a timeout");
        stream.write_all(bytes).expect("an open connection");
        stream
    }

    pub(crate) fn ask(&self, request: &str, headers: &[&str]) -> Reply {
        Reply::read(self.open(request, headers))
    }

    pub(crate) fn put(&self, query: &str, headers: &[&str], value: &[u8]) -> Reply {
        let length = format!("Content-Length: {}", value.len());
        let mut stream =
            self.open(&format!("PUT /shared?{query}"), &[headers, &[&length]].concat());
        stream.write_all(value).expect("an open connection");
        Reply::read(stream)
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[derive(Debug)]
pub(crate) struct Reply {
    pub(crate) status: u16,
    head: String,
    pub(crate) body: Vec<u8>,
}

impl Reply {
    pub(crate) fn read(mut stream: TcpStream) -> Reply {
        let mut bytes = Vec::new();
        stream.read_to_end(&mut bytes).expect("a whole reply");
        let end = bytes.windows(4).position(|four| four == b"\r\n\r\n").expect("a head");
        let head = String::from_utf8_lossy(&bytes[..end]).into_owned();
        let status = head[9..12].parse().expect("a status");
        Reply { status, head, body: bytes[end + 4..].into() }
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
    }

    pub(crate) fn text(&self) -> &str {
        str::from_utf8(&self.body).expect("text")
    }
}
