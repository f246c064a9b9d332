//! A child process that runs a node, controlled through its standard input and output.

use std::fs;
use std::net::SocketAddr;
use std::process::Command;

use plasmid_tests::child::{Child, TIMEOUT};
use serde_json::Value;

/// A running node process, which is killed when dropped.
#[derive(Debug)]
pub(crate) struct Process {
    pub(crate) id: String,
    child: Child<String>,
}

impl Process {
    pub(crate) fn start(cluster: &str, id: &str, secrets: &[&str]) -> Process {
        let mut command = Command::new(env!("CARGO_BIN_EXE_node"));
        command.args([cluster, id]).args(secrets);
        Process { id: id.to_owned(), child: Child::start(&mut command, str::to_owned) }
    }

    /// Sends a command, and waits for the answer.
    #[track_caller]
    pub(crate) fn ask(&mut self, command: &str) -> String {
        let id = &self.id;
        self.child.send(command);
        let answer = self.child.lines.recv_timeout(TIMEOUT);
        answer.unwrap_or_else(|error| panic!("{id} does not answer {command:?}: {error}"))
    }

    /// Returns the node's diagnostic report.
    #[track_caller]
    pub(crate) fn report(&mut self) -> Value {
        serde_json::from_str(&self.ask("report")).expect("a report is JSON")
    }

    /// The number of complete rounds.
    #[track_caller]
    pub(crate) fn rounds(&mut self) -> u64 {
        self.report()["stats"]["rounds"].as_u64().expect("a number")
    }

    /// The port on which the node listens.
    #[track_caller]
    pub(crate) fn port(&mut self) -> u16 {
        let report = self.report();
        let address = report["addresses"][0].as_str().expect("an address");
        address.parse::<SocketAddr>().expect("an address").port()
    }

    /// The number of open descriptors.
    pub(crate) fn descriptors(&self) -> usize {
        let directory = fs::read_dir(format!("/proc/{}/fd", self.child.id()));
        directory.expect("a running process").count()
    }

    /// The resident memory in KiB.
    pub(crate) fn memory(&self) -> usize {
        let status = fs::read_to_string(format!("/proc/{}/status", self.child.id()));
        let status = status.expect("a running process");
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
        let number = line.and_then(|line| line.split_whitespace().next()?.parse().ok());
        number.expect("a number")
    }
}
