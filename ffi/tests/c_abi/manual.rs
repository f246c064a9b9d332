//! Runs the examples of docs/c.md. AddressSanitizer checks that those in C free everything.

use std::io::Write as _;
use std::net::UdpSocket;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use plasmid::{Node, Status};

use crate::install::cmake;
use crate::running::{Member, TIMEOUT, wait_until};
use crate::toolchain::{C99, CPP17, Linking, build, output_of, prefix, repository, run, scratch};

const SECRET: &str = "276770d95e82fa3b2e626b76a38133d769c981fc1d9011628ceb2e4455e39b18";

fn example(source: &str, libraries: &[&str]) -> PathBuf {
    let mut flags = libraries.to_vec();
    flags.extend(cfg!(target_os = "linux").then_some("-fsanitize=address,undefined"));
    build(&format!("examples/{source}"), C99, Linking::Shared, &flags)
}

/// Returns a node, and a command that runs `program` as the member `example` of its cluster.
fn beside_a_node(program: &Path, name: &str) -> (Node, Command) {
    let cluster = format!("manual-{name}-{}", std::process::id());
    let mut command = Command::new(program);
    command.env("PLASMID_CLUSTER", &cluster).env("PLASMID_ID", "example").stdin(Stdio::piped());
    (Node::builder(cluster).start().expect("a node"), command)
}

#[test]
fn the_shortest_program_delivers_its_write_or_names_the_error() {
    let (node, mut command) = beside_a_node(&example("shortest.c", &[]), "shortest");
    run(&mut command);
    assert_eq!(node.host().shared().get("sale"), Ok(Some(b"off".into())));

    let output = command.env("PLASMID_LISTEN", "a\nb\x1b").output().expect("the program runs");
    let error = String::from_utf8_lossy(&output.stderr);
    let line = error.strip_suffix(" (PLASMID_ADDRESS)\n").expect(&error);
    assert!(line.starts_with("shortest: ") && !line.contains(char::is_control), "{error}");
    assert_eq!(output.status.code(), Some(1));
}

#[test]
fn the_members_leave_at_sigterm() {
    let cpp = build("examples/member.cpp", CPP17, Linking::Shared, &[]);
    let cluster = format!("manual-sigterm-{}", std::process::id());
    let node = Node::builder(&*cluster).start().expect("a node");
    for (number, program) in [example("member.c", &[]), cpp].into_iter().enumerate() {
        let mut member = Member::start(Command::new(program).args([&cluster, &number.to_string()]));
        let own = member.lines(1).remove(0);
        member.signal(libc::SIGTERM);
        assert!(member.wait().success());
        assert_eq!(node.host().shared().get("sale"), Ok(Some(number.to_string().into())), "{own}");
        assert_eq!(node.members().expect("a node").len(), 1, "the member has left");
    }
}

#[test]
fn the_loop_with_poll_reads_and_writes() {
    let (node, mut command) = beside_a_node(&example("c/poll.c", &[]), "poll");
    let mut member = Member::start(&mut command);
    let mut input = member.input();
    node.host().shared().set("note", "theirs\n").expect("a write");
    member.expect("theirs");
    input.write_all(b"own\n").expect("a pipe");
    drop(input);
    assert!(member.wait().success());
    assert_eq!(node.host().shared().get("note"), Ok(Some(b"own\n".into())));
    wait_until(&node, "example", Status::Left);
}

#[test]
fn the_event_loop_in_cpp_gets_a_confirmation_and_closes() {
    let program = build("examples/cpp/event_loop.cpp", CPP17, Linking::Shared, &[]);
    let (node, mut command) = beside_a_node(&program, "event-loop");
    let mut member = Member::start(&mut command);
    member.expect("confirmed");
    assert_eq!(node.host().shared().get("sale"), Ok(Some(b"on".into())));
    assert!(member.wait().success());
    wait_until(&node, "example", Status::Left);
}

#[test]
fn the_routing_table_follows_a_backend() {
    let (node, mut command) = beside_a_node(&example("c/routes.c", &[]), "routes");
    let id = node.host().read(|host| host.id().escape_ascii().to_string()).expect("a host");
    let member = Member::start(&mut command);
    node.host().set("address", "10.0.0.7:80").expect("a write");
    member.expect(&format!("route {id} to 10.0.0.7:80"));
    node.close().expect("a node");
    member.expect(&format!("drop {id}"));
}

#[test]
fn the_example_for_messages_sends_and_receives() {
    let (node, mut command) = beside_a_node(&example("c/messages.c", &[]), "messages");
    let mut reader = node.host().messages("chat").expect("a reader");
    node.wait_ready(TIMEOUT).expect("a node");
    let member = Member::start(command.env("PLASMID_SEEDS", node.addresses()[0].to_string()));
    let greeting = reader.next_timeout(TIMEOUT).expect("a host").expect("a message");
    assert_eq!(greeting.value(), b"hello");
    node.host().broadcast("chat", "welcome").expect("a write");
    member.expect("welcome");
}

#[test]
#[ignore = "needs Meson"]
fn the_project_for_meson_adds_to_a_total() {
    let build = scratch("build");
    run(Command::new("meson")
        .arg("setup")
        .args([&build, &repository().join("examples/c")])
        .args(["--werror", "--warnlevel=3"])
        .env("PKG_CONFIG_PATH", prefix().join("lib/pkgconfig")));
    run(Command::new("ninja").current_dir(&build));

    let (node, mut command) = beside_a_node(&build.join("totals"), "meson");
    node.wait_ready(TIMEOUT).expect("a node");
    node.host().add_to_total(b"visits/", b"ada", 2, 60 * TIMEOUT).expect("an add");
    // The example waits for a seed, however slow the machine is.
    command.env("PLASMID_SEEDS", node.addresses()[0].to_string());
    assert_eq!(output_of(&mut command), "visits: 3\n");
}

#[test]
#[ignore = "needs libuv"]
fn the_loop_of_libuv_keeps_a_routing_table() {
    let (node, mut command) = beside_a_node(&example("c/libuv.c", &["-luv"]), "libuv");
    let mut member = Member::start(&mut command);
    node.host().set("address", "10.0.0.7:80").expect("a write");
    member.expect("routes: 10.0.0.7:80");
    node.host().delete("address").expect("a write");
    member.expect("routes:");
    node.host().wait_seen(None, None, TIMEOUT).expect("a peer");
    member.signal(libc::SIGTERM);
    assert!(member.wait().success());
    wait_until(&node, "example", Status::Left);
}

#[test]
fn three_hosts_find_each_other_over_udp() {
    let addresses = free_ports::<3>().map(|port| format!("127.0.0.1:{port}"));
    let [first, second, third] =
        start_ring("c/udp.c", &addresses, |peer| format!("{peer}: load is 17"));
    stop(first);
    second.expect(&format!("{}: left", addresses[0]));
    stop(second);
    stop(third);
}

#[test]
fn the_unit_test_of_the_service_passes() {
    run(&mut Command::new(build(
        "examples/cpp/service/shards_test.cpp",
        CPP17,
        Linking::Shared,
        &[],
    )));
}

#[test]
#[ignore = "waits for a new cluster"]
fn the_service_rotates_its_secret_and_hands_its_shards_over() {
    let program = build("examples/cpp/service/service.cpp", CPP17, Linking::Shared, &[]);
    let directory = scratch("service");
    let secrets = directory.join("secrets");
    std::fs::write(&secrets, SECRET).expect("a file");
    let ports = free_ports::<2>();
    let start = |at: usize| {
        let mut command = Command::new(&program);
        command.args(["127.0.0.1", &ports[at]]).arg(directory.join(at.to_string()));
        command.env("PLASMID_SECRETS_FILE", &secrets).env("PLASMID_ID", at.to_string());
        Member::start(command.env("PLASMID_SEEDS", format!("localhost:{}", ports[0])))
    };
    let first = start(0);
    first.expect("owns 256 shards");
    std::fs::write(&secrets, plasmid::new_secret().expect("a secret")).expect("a file");
    first.signal(libc::SIGHUP);
    first.expect("reloaded the secrets");

    let second = start(1);
    while second.lines(1) == ["owns 0 shards"] {}
    let metrics = std::fs::read_to_string(directory.join("0")).expect("the metrics");
    assert!(metrics.contains("plasmid_problems 0"), "{metrics}");
    stop(first);
    second.expect("owns 256 shards");
    stop(second);
}

#[test]
fn two_paced_hosts_gossip_over_udp() {
    let ports = free_ports::<2>();
    for host in start_ring("c/paced.c", &ports, |peer| format!("has readings of {peer}")) {
        stop(host);
    }
}

fn free_ports<const N: usize>() -> [String; N] {
    let sockets = [(); N].map(|()| UdpSocket::bind("127.0.0.1:0").expect("a free port"));
    sockets.map(|socket| socket.local_addr().expect("a socket").port().to_string())
}

/// Starts an example at each address, which is also its id. Each gets the address of the next one,
/// and must print the `line` about the address of the one before it.
fn start_ring<const N: usize>(
    source: &str,
    addresses: &[String; N],
    line: fn(&str) -> String,
) -> [Member; N] {
    let program = example(source, &[]);
    let hosts: [Member; N] = std::array::from_fn(|at| {
        let arguments = [&addresses[at], &addresses[(at + 1) % N]];
        let variables = [("PLASMID_SECRETS", SECRET), ("PLASMID_ID", addresses[at].as_str())];
        Member::start(Command::new(&program).args(arguments).envs(variables))
    });
    for (at, address) in addresses.iter().enumerate() {
        hosts[(at + 1) % N].expect(&line(address));
    }
    hosts
}

fn stop(mut host: Member) {
    host.signal(libc::SIGTERM);
    assert!(host.wait().success());
}

#[test]
#[ignore = "needs CMake"]
fn the_project_for_cmake_follows_flags_in_a_thread() {
    // The package is found through a link, as /lib leads to /usr/lib.
    let directory = scratch("project");
    std::os::unix::fs::symlink(prefix().join("lib"), directory.join("lib")).expect("a link");
    let build = directory.join("build");
    run(&mut cmake(&repository().join("examples/cpp"), &build, &directory));
    run(Command::new("cmake").arg("--build").arg(&build));

    let (node, mut command) = beside_a_node(&build.join("flags"), "cmake");
    let mut member = Member::start(&mut command);
    node.host().shared().set("flags/sale", "on").expect("a write");
    member.expect("flags/sale is on");
    drop(member.input());
    assert!(member.wait().success());
    wait_until(&node, "example", Status::Left);
}
