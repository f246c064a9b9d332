//! `get`, `set`, `delete` and `list`, and the exit codes.

use std::io::Write as _;
use std::time::Duration;

use plasmid::{Host, Secret};

use crate::cluster::{CLOSED_PORT, Cluster, Ran, finish, listen, now, plasmid, serve, shared};

#[test]
fn a_key_is_set_read_listed_and_deleted() {
    let cluster = Cluster::of(1);
    cluster.run("get sale").fails(1, "there is no shared key 'sale'");
    assert_eq!(cluster.run("set sale on").ok(), "");
    assert_eq!(shared(cluster.host(), "sale"), Some(b"on".into()));
    assert_eq!(cluster.run("set step -5 --json").ok(), "{\"confirmed\":1}\n");
    cluster.run("set token a\tb --ttl 1h").ok();
    assert_eq!(cluster.run("get step").ok(), "-5");
    assert_eq!(cluster.run("list").ok(), "sale\ton\nstep\t-5\ntoken\ta\\tb\n");
    assert_eq!(cluster.run("list sa --json").ok(), "[{\"key\":\"sale\",\"value\":\"on\"}]\n");
    let token: serde_json::Value =
        serde_json::from_str(&cluster.run("get token --json").ok()).expect("JSON");
    assert!(token["ttl_ms"].as_u64().is_some_and(|ms| (1..=3_600_000).contains(&ms)), "{token}");
    cluster.run("delete sale").ok();
    assert_eq!(shared(cluster.host(), "sale"), None);
    cluster.run("delete sale").fails(1, "there is no shared key 'sale'");
}

#[test]
fn own_keys_are_read_with_member() {
    let cluster = Cluster::of(1);
    cluster.host().set("load", "17").expect("a write");
    assert_eq!(cluster.run("get load --member m0").ok(), "17");
    assert_eq!(cluster.run("list --member m0").ok(), "load\t17\n");
    cluster.run("get load").fails(1, "add --member 'm0'");
    cluster.run("get size --member m0").fails(1, "has no key 'size'");
    cluster.run("list --member m9").fails(1, "there is no member 'm9'");
}

#[test]
fn a_value_can_start_with_a_hyphen_but_a_wrong_flag_is_no_value() {
    let cluster = Cluster::of(1);
    let alone = ["-5px", "-x", "-1.5", "-.5", "-1.2.3"].map(|value| (value, value));
    let among_flags = [("--ttl 1h -high --all", "-high"), ("-- --a=b", "--a=b")];
    for (rest, value) in alone.into_iter().chain(among_flags) {
        cluster.run(&format!("set k {rest}")).ok();
        assert_eq!(shared(cluster.host(), "k"), Some(value.into()));
    }
    for line in ["set k --x=y", "set -5px v", "get -5px"] {
        cluster.run(line).fails(2, "write '--' before it");
    }
    cluster.run("set -5 --al").fails(2, "'--all'");
    assert!(cluster.run("set k -h").ok().contains("Usage:"));
}

#[cfg(windows)]
#[test]
fn any_bytes_pass_through_pipes_unchanged() {
    let (cluster, value) = (Cluster::of(1), b"\0\xff\x1a\r\n\n");
    cluster.feed("set 日本 -", value).ok();
    assert_eq!(shared(cluster.host(), "日本".as_bytes()), Some(value.into()));
    assert_eq!(cluster.run("get 日本").out, value);
}

#[cfg(unix)]
#[test]
fn any_bytes_pass_through_pipes_unchanged() {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt as _;

    let cluster = Cluster::of(1);
    let (key, value) = (OsStr::from_bytes(b"k\xff"), b"\0\xff\x1b\r\n");
    finish(&mut cluster.command(&["set".as_ref(), key, "-".as_ref()]), value).ok();
    assert_eq!(shared(cluster.host(), key.as_bytes()), Some(value.into()));
    assert_eq!(finish(&mut cluster.command(&["get".as_ref(), key]), b"").out, value);
    let listed = cluster.run("list --json").ok();
    assert_eq!(listed, "[{\"key_base64\":\"a/8=\",\"value_base64\":\"AP8bDQo=\"}]\n");
}

#[test]
fn the_limits_are_those_of_the_members() {
    let mut cluster = Cluster::of(0);
    cluster.add("large", |node| node.option("value_bytes", 2 << 20));
    let value = vec![b'x'; (1 << 20) + 1];
    cluster.feed("set big -", &value).ok();
    assert!(cluster.run("get big").out == value);

    cluster.run("delete big").ok();
    cluster.add("small", |node| node.option("value_bytes", 3));
    cluster.run("set k 1234").fails(2, "the limit value_bytes is 3 at 'small'");
    // The input never ends, so the command must refuse it without reading all of it.
    let mut child = cluster.command(&["set", "k", "-"]).spawn().expect("the command starts");
    let mut input = child.stdin.take().expect("a pipe");
    input.write_all(b"1234").expect("room in the pipe");
    assert_eq!(child.wait().expect("the command ends").code(), Some(2));
    assert_eq!(shared(cluster.host(), "k"), None);
}

#[test]
fn all_means_every_member_of_a_large_cluster_even_one_that_does_not_listen() {
    let mut cluster = Cluster::of(11);
    cluster.add("hidden", |node| node.listen(""));
    assert_eq!(cluster.run("set sale on --all --json").ok(), "{\"confirmed\":12}\n");
    assert!(cluster.nodes.iter().all(|node| shared(node.host(), "sale").is_some()));
}

#[test]
fn all_names_the_member_that_has_not_confirmed() {
    let cluster = Cluster::of(1);
    // The member learns of a host that never gossips again.
    let mute = Host::new("mute", cluster.config()).expect("a host");
    mute.set("k", "v").expect("a write");
    cluster.meet(&mute);
    cluster.run("set sale on").ok();
    let names_only_it = |ran: &Ran| ran.error.contains("'mute'") && !ran.error.contains("m0");
    cluster.time_out("set sale off --all", names_only_it).fails(4, "'mute' has not confirmed");
}

#[test]
fn members_on_this_machine_do_not_confirm_for_another_one() {
    let ran = Cluster::of(1).time_out("set k v --machines=1", |it| it.error.contains("reached 0"));
    ran.fails(4, "other machine");
}

#[test]
fn a_write_that_a_member_refuses_is_not_confirmed() {
    let cluster = Cluster::of(0);
    let mut config = cluster.config();
    config.limits.value_bytes = 3;
    let seed = serve(Host::new("old", config).expect("a host"), |_| ());
    cluster.run(&format!("set k 123 --seed {seed}")).ok();
    cluster.run(&format!("set k 1234 --seed {seed}")).fails(4, "'old' refuses 'k'");
}

#[test]
fn a_write_that_loses_to_a_wrong_clock_is_not_confirmed() {
    let cluster = Cluster::of(0);
    let host = Host::new("fast", cluster.config()).expect("a host");
    host.tick_at(now() + Duration::from_secs(7200)).expect("a tick");
    let seed = serve(host, |host| {
        if shared(host, "k").is_some_and(|value| value == b"mine") {
            host.shared().set("k", "theirs").expect("a write");
        }
    });
    cluster
        .run(&format!("set k mine --seed {seed}"))
        .fails(4, "lost to one of 'fast', whose clock");
}

#[test]
fn without_a_cluster_nothing_succeeds() {
    let cluster = Cluster::of(0);
    for line in ["get k", "set k v", "delete k", "list", "members", "export", "watch", "evict m"] {
        cluster.run(line).fails(3, "found no node of the cluster");
    }
    cluster.run(&format!("get k --seed {CLOSED_PORT}")).fails(3, "refuses connections");
}

#[test]
fn a_member_that_still_waits_for_its_seed_is_no_cluster() {
    let cluster = Cluster::of(0);
    let (_silent, seed) = listen();
    let _starting = plasmid::Node::builder(&cluster.name).seeds([&seed]).start().expect("a node");
    let arguments = ["get", "k", "--timeout", "1s", "--cluster", &cluster.name];
    finish(&mut plasmid(&arguments), b"").fails(3, "found no node of the cluster");
}

#[test]
fn a_secret_comes_from_a_variable_or_a_file() {
    let [secret, wrong] = [(); 2].map(|()| finish(&mut plasmid(&["secret"]), b"").ok());
    let mut cluster = Cluster::of(0);
    cluster.add("m0", |node| node.secrets([Secret::parse(secret.trim()).expect("a secret")]));
    let set = || cluster.command(&["set", "k", "v"]);
    finish(&mut set(), b"").fails(3, "no secret");
    finish(set().env("PLASMID_SECRETS", &wrong), b"").fails(3, "a secret");
    finish(set().env("PLASMID_SECRETS", &secret), b"").ok();

    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, &secret).expect("a write");
    finish(set().env("PLASMID_SECRETS", &wrong).arg("--secrets-file").arg(file.path()), b"").ok();
    finish(set().args(["--secrets", "x"]), b"").fails(2, "unexpected argument");
}

#[test]
fn a_seed_that_rejects_the_command_ends_the_wait() {
    let (cluster, mut foreign) = (Cluster::of(0), Cluster::of(0));
    foreign.add("stranger", |node| node.listen("127.0.0.1:0"));
    let seed = foreign.nodes[0].addresses()[0];
    cluster.run(&format!("get k --seed {seed}")).fails(3, "its seeds reject this secret");
}

#[test]
fn mistakes_of_usage_have_the_code_2() {
    let cluster = Cluster::of(0);
    cluster.run("set k v --ttl 30").fails(2, "give a time with its unit");
    cluster.run("set k v --ttl 0s").fails(2, "between 1ms");
    cluster.run("set k v --ttl 10M").fails(2, "M is ambiguous");
    cluster.run("set k").fails(2, "<VALUE>");
    cluster.run(&format!("set {} v", "k".repeat(129))).fails(2, "1 to 128");
    cluster.run("get k --listen :7000").fails(2, "unexpected argument");
    cluster.run("get k --seed 10.0.0.7:port").fails(2, "is not an address");
    finish(&mut plasmid(&["get", "k"]), b"").fails(2, "--cluster or PLASMID_CLUSTER");
    finish(plasmid(&["list"]).env("PLASMID_SEED", "a"), b"").fails(2, "set PLASMID_SEEDS");
}

#[test]
fn a_flag_overrides_a_variable_and_seeds_add_up() {
    let mut cluster = Cluster::of(0);
    cluster.add("far", |node| node.listen("127.0.0.1:0"));
    let seed = cluster.nodes[0].addresses()[0].to_string();
    let mut command = cluster.command(&["members", "--seed", &seed, "--seed", CLOSED_PORT]);
    let listed = finish(command.env("PLASMID_CLUSTER", "other"), b"").ok();
    assert_eq!(listed, format!("far\talive\t{seed}\n"));
}
