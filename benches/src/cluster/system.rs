//! The system-specific ways to start a member and to trigger a write.

use std::env;
use std::error::Error;
use std::io::Write as _;
use std::process::{Child, Command, Stdio};
use std::time::UNIX_EPOCH;

/// The base gossip port and RPC port for Serf agents. Each agent adds its member number.
const PORTS: (usize, usize) = (10_000, 20_000);

/// A system under test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum System {
    Plasmid,
    Serf,
}

/// The id of a member.
pub(crate) fn id(number: usize) -> String {
    format!("m{number:03}")
}

/// Returns a value that no member has written before: the nanoseconds since 1970.
pub(crate) fn new_value() -> String {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos().to_string()
}

impl System {
    pub(crate) fn named(name: &str) -> Result<System, String> {
        match name {
            "plasmid" => Ok(System::Plasmid),
            "Serf" => Ok(System::Serf),
            _ => Err(format!("unknown system: {name:?}")),
        }
    }

    /// The command that runs a member.
    pub(crate) fn command(self, number: usize) -> Result<Command, Box<dyn Error>> {
        let (gossip_port, rpc_port) = (PORTS.0 + number, PORTS.1 + number);
        let mut command = match self {
            System::Plasmid => Command::new(env::current_exe()?),
            System::Serf => Command::new("serf"),
        };
        match self {
            System::Plasmid => command.arg("node").arg(id(number)),
            System::Serf => command
                .args(["agent", "-profile=lan", "-retry-interval=1s"])
                .arg(format!("-retry-join=127.0.0.1:{}", PORTS.0))
                .arg(format!("-node={}", id(number)))
                .arg(format!("-bind=127.0.0.1:{gossip_port}"))
                .arg(format!("-rpc-addr=127.0.0.1:{rpc_port}")),
        };
        Ok(command)
    }

    /// Makes a member publish a new value.
    pub(crate) fn write(self, number: usize, member: &mut Child) -> Result<(), Box<dyn Error>> {
        if self != System::Serf {
            let input = member.stdin.as_mut().ok_or("a member has no input")?;
            return Ok(input.write_all(b"\n")?);
        }
        let mut command = Command::new("serf");
        command.arg("tags").arg(format!("-rpc-addr=127.0.0.1:{}", PORTS.1 + number));
        command.arg("-set").arg(format!("now={}", new_value()));
        let status = command.stdout(Stdio::null()).status()?;
        if status.success() { Ok(()) } else { Err(format!("{command:?} has failed").into()) }
    }
}
