//! The commands that start clusters, servers and members.

use std::env::current_exe;
use std::path::Path;
use std::process::{Command, Stdio};

use super::Result;
use super::redis::REDIS_PORT;
use super::setup::{Language, Setup, System};
use crate::process::isolated;

const BENCHES: &str = env!("CARGO_MANIFEST_DIR");

/// Creates `$1` network namespaces on one bridge. Redis is at the bridge's own address.
const MACHINES: &str = "
mount -t tmpfs none /run
ip link add br0 up type bridge
ip addr add 10.9.0.254/24 dev br0
for i in $(seq $1); do
  ip netns add m$i
  ip link add v$i up master br0 type veth peer name eth0 netns m$i
  nsenter --net=/run/netns/m$i sh -ec \"
    ip link set lo up; ip link set eth0 up; ip addr add 10.9.0.$i/24 dev eth0\"
done";

pub(super) fn machines(count: usize) -> Command {
    let mut command = Command::new("sh");
    command.args(["-ec", MACHINES, "sh", &count.to_string()]);
    command
}

pub(super) fn cluster(setup: &Setup) -> Result<Command> {
    let mut command = isolated();
    command.arg(current_exe()?).arg("delivery-cluster").args(setup.words());
    Ok(command)
}

pub(super) fn server(system: System) -> Option<Command> {
    if system != System::Redis {
        return None;
    }
    let mut command = Command::new("redis-server");
    command.args(["--port", &REDIS_PORT.to_string(), "--protected-mode", "no", "--save", ""]);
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
    if setup.machines == 1 {
        return Ok(command);
    }
    let (mut inside, name) = (Command::new("nsenter"), format!("m{}", number % setup.machines + 1));
    inside.arg(format!("--net=/run/netns/{name}")).env("PLASMID_SEEDS", "10.9.0.1,10.9.0.2");
    inside.args(["unshare", "--uts", "sh", "-c", r#"hostname "$0" && exec "$@""#, &name]);
    inside.arg(command.get_program()).args(command.get_args()).arg("server=10.9.0.254");
    Ok(inside)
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
