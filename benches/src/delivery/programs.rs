//! The commands that start clusters, servers and members.

use std::env::current_exe;
use std::path::Path;
use std::process::{Command, Stdio};

use super::Result;
use super::redis::REDIS_PORT;
use super::setup::{Language, Setup, System};

const BENCHES: &str = env!("CARGO_MANIFEST_DIR");

/// Runs a cluster in its own network. When it ends, the kernel kills its server and members,
/// because their PID namespace ends.
pub(super) fn cluster(setup: &Setup) -> Result<Command> {
    let mut command = isolated();
    command.arg(current_exe()?).arg("delivery-cluster").args(setup.words());
    Ok(command)
}

fn isolated() -> Command {
    let mut command = Command::new("unshare");
    command.args(["-rn", "--pid", "--fork", "--kill-child", "--mount-proc"]);
    command.args(["sh", "-c", r#"ip link set lo up && exec "$@""#, "sh"]);
    command
}

pub(super) fn server(system: System) -> Option<Command> {
    if system != System::Redis {
        return None;
    }
    let mut command = Command::new("redis-server");
    command.args(["--port", &REDIS_PORT.to_string(), "--bind", "127.0.0.1", "--save", ""]);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    Some(command)
}

pub(super) fn member(setup: &Setup, number: usize) -> Result<Command> {
    let mut command = interpreter(setup.language)?;
    match setup.language {
        Language::Rust => command.arg("delivery-member"),
        Language::Python => command.arg("peers/python/delivery.py"),
        Language::JavaScript => command.arg("peers/node/delivery.js"),
    };
    command.arg(number.to_string()).args(setup.words());
    Ok(command)
}

/// Returns the program that runs the members of a language, with the packages of `make bench`.
fn interpreter(language: Language) -> Result<Command> {
    let root = Path::new(BENCHES).join("..");
    let mut command = match language {
        Language::Rust => return Ok(Command::new(current_exe()?)),
        Language::Python => Command::new(root.join(".venv/bin/python")),
        Language::JavaScript => Command::new("node"),
    };
    command.current_dir(BENCHES).env("NODE_PATH", root.join("target/bench/node/node_modules"));
    Ok(command)
}

/// Returns the name of a program or package that the cluster needs, and that does not run here.
pub(super) fn missing(setup: &Setup) -> Result<Option<String>> {
    let fails = |command: &mut Command| !command.output().is_ok_and(|end| end.status.success());
    if fails(isolated().arg("true")) {
        return Ok(Some("unshare".to_owned()));
    }
    if let Some(server) = server(setup.system)
        && fails(Command::new(server.get_program()).arg("--version"))
    {
        return Ok(Some(server.get_program().display().to_string()));
    }
    let import = match (setup.language, setup.system) {
        (Language::Rust, _) => return Ok(None),
        (Language::Python, System::Plasmid) => ["-c", "import plasmid"],
        (Language::Python, _) => ["-c", "import redis"],
        (Language::JavaScript, System::Plasmid) => ["-e", "require('../js/lib')"],
        (Language::JavaScript, _) => ["-e", "require('redis')"],
    };
    let package = format!("{} for {}", setup.system.name(), setup.language.name());
    Ok(fails(interpreter(setup.language)?.args(import)).then_some(package))
}
