//! Gossipers that take their options by name, and the rules for those on UDP. No test has a socket.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use plasmid::{Error, Gossiper, Settings};

const NOW: Duration = Duration::from_secs(1_800_000_000);

fn settings(options: &[(&str, &str)]) -> Settings {
    let mut settings = Settings::new();
    options.iter().for_each(|(name, text)| settings.set_text(name, text).expect("a valid text"));
    settings
}

/// Returns a path in a new directory.
fn new_path(name: &str) -> PathBuf {
    let directory =
        Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{name}-{}", std::process::id()));
    let _ = std::fs::remove_dir_all(&directory);
    std::fs::create_dir_all(&directory).expect("a directory");
    directory.join(name)
}

fn on_udp(local: &str, options: &[(&str, &str)]) -> Result<Gossiper, Error> {
    let secret = plasmid::new_secret().expect("random numbers");
    settings(&[&[("secrets", &*secret)], options].concat()).create_udp_gossiper(local)
}

fn callees(gossiper: &mut Gossiper, now: Duration) -> BTreeSet<String> {
    let datagrams = gossiper.transmit_at(now).expect("an open host").into_iter();
    datagrams.map(|(address, _)| String::from_utf8(address).expect("text")).collect()
}

/// Returns the first addresses that a gossiper calls, once a lookup has found them.
fn first_callees(gossiper: &mut Gossiper, now: Duration) -> BTreeSet<String> {
    let start = Instant::now();
    loop {
        let callees = callees(gossiper, now);
        if !callees.is_empty() {
            return callees;
        }
        assert!(start.elapsed() < Duration::from_secs(60), "no seed is called");
        std::thread::sleep(Duration::from_millis(10));
    }
}

fn own_address(gossiper: &Gossiper) -> String {
    let own = gossiper.members().expect("an open host").remove(0);
    String::from_utf8(own.address.expect("a card")).expect("text")
}

#[test]
fn the_environment_configures_a_gossiper() {
    let mut settings = settings(&[("advertise", "here"), ("seeds", "replaced")]);
    let variables = [
        ("PLASMID_SEEDS", "one, two"),
        ("PLASMID_BUDGET", "600"),
        ("PLASMID_BYTES_PER_SECOND", "90000"),
        ("PLASMID_FAILURE_TIMEOUT_MS", "1500"),
    ];
    settings.read_variables(variables).expect("valid variables");
    let mut gossiper = settings.create_gossiper().expect("valid options");
    assert_eq!(callees(&mut gossiper, NOW), ["one".into(), "two".into()].into());
    assert!(gossiper.timeout() <= Duration::from_millis(150));
    let own = |host: &plasmid_core::Host| {
        let card = host.participant(host.id()).and_then(|own| own.card()).expect("a card");
        (host.id().escape_ascii().to_string(), card.escape_ascii().to_string())
    };
    let (id, card) = gossiper.host().read(own).expect("an open host");
    assert_eq!(&id[8..], "@here");
    assert!(card.contains(" 1500 90000"), "{card}");
}

#[test]
fn a_gossiper_can_be_told_to_evict_nobody() {
    let eviction = |options: &[(&str, &str)]| {
        let gossiper = settings(&[&[("advertise", "a")], options].concat()).create_gossiper();
        gossiper.expect("valid options").host().read(|host| host.config().evict_after)
    };
    assert_eq!(eviction(&[]), Ok(Some(Duration::from_secs(3600))));
    assert_eq!(eviction(&[("evict_after_ms", "0")]), Ok(None));
}

#[test]
fn a_gossiper_keeps_the_id_in_its_file() {
    let path = new_path("state");
    let settings = settings(&[("advertise", "a"), ("path", path.to_str().expect("UTF-8"))]);
    let id = || settings.create_gossiper()?.host().read(|host| host.id().to_vec());
    assert_eq!(id().expect("a new file"), id().expect("the same file"));
}

#[test]
fn an_option_that_cannot_apply_is_refused() {
    let for_host = |name| settings(&[(name, "600")]).create_host("a").map(drop);
    let for_gossiper = |options: &[(&str, &str)]| {
        settings(&[&[("advertise", "a")], options].concat()).create_gossiper().map(drop)
    };
    for (result, text) in [
        (for_host("seeds"), "only a node or a gossiper has the option seeds"),
        (for_host("interval_ms"), "only a gossiper has the option interval_ms"),
        (for_gossiper(&[("listen", ":80")]), "only a node has the option listen"),
        (for_gossiper(&[("budget", "511")]), "512"),
        (Settings::new().create_gossiper().map(drop), "set the option advertise"),
        (for_gossiper(&[("interval_ms", "1s"), ("failure_timeout_ms", "1500")]), "lower interval"),
    ] {
        let error = result.expect_err(text).to_string();
        assert!(error.contains(text), "{error}");
    }
}

#[test]
fn a_socket_beyond_loopback_needs_a_secret() {
    for local in ["10.0.0.7:7946", "0.0.0.0:7946", "[::]:7946", "[::ffff:10.0.0.7]:7946"] {
        let error = Settings::new().create_udp_gossiper(local).expect_err(local).to_string();
        assert!(error.contains("the same secret"), "{error}");
    }
    for local in ["127.0.0.9:7946", "[::1]:7946", "[::ffff:127.0.0.1]:7946"] {
        Settings::new().create_udp_gossiper(local).expect(local);
    }
}

#[test]
fn an_address_that_cannot_work_is_refused() {
    for (local, options, text) in [
        ("db1:7946", &[][..], "no address of a socket"),
        ("10.0.0.7:0", &[], "bind it first"),
        ("0.0.0.0:7946", &[], "set the option advertise"),
        ("0.0.0.0:7946", &[("advertise", "db1")], "must be numeric"),
        ("10.0.0.7:7946", &[("budget", "65508")], "must be below"),
        ("10.0.0.7:7946", &[("seeds", "10.1.7")], "four decimal numbers"),
        ("10.0.0.7:7946", &[("seeds", "[fd00::1]:80")], "cannot call the seed"),
        ("127.0.0.1:7946", &[("seeds", "10.0.0.1")], "cannot call the seed"),
    ] {
        let error = on_udp(local, options).expect_err(text).to_string();
        assert!(error.contains(text), "{error}");
    }
}

#[test]
fn a_socket_for_both_versions_of_ip_gossips_with_one_for_ipv4() {
    let secret = plasmid::new_secret().expect("random numbers");
    let common = [("secrets", &*secret), ("seeds", "10.0.0.1")];
    let mut seed = on_udp("10.0.0.1:7946", &common).expect("valid options");
    let options = [&common[..], &[("advertise", "10.0.0.2")]].concat();
    let mut both = on_udp("[::]:7946", &options).expect("valid options");
    assert_eq!(own_address(&both), "10.0.0.2:7946");
    for ms in 0..100 {
        let now = NOW + Duration::from_millis(100 * ms);
        for (address, datagram) in both.transmit_at(now).expect("an open host") {
            assert_eq!(address, b"[::ffff:10.0.0.1]:7946");
            seed.receive_at(&datagram, "10.0.0.2:7946", now).expect("an open host");
        }
        for (_, datagram) in seed.transmit_at(now).expect("an open host") {
            both.receive_at(&datagram, "[::ffff:10.0.0.1]:7946", now).expect("an open host");
        }
    }
    assert!(both.is_ready());
    both.receive_at(b"noise", "[::ffff:10.0.0.9]:80", NOW).expect("an open host");
    let report = both.report().expect("an open host");
    assert!(report.contains("a datagram from '10.0.0.9:80'"), "{report}");
}

#[test]
fn the_zone_of_a_link_local_address_is_not_published() {
    let gossiper = on_udp("[fe80::1%eth0]:7946", &[]).expect("a link-local address");
    assert_eq!(own_address(&gossiper), "[fe80::1]:7946");
}

#[test]
fn a_name_is_looked_up() {
    let mut gossiper = on_udp("127.0.0.1:7946", &[("seeds", "localhost:80")]).expect("a name");
    assert_eq!(first_callees(&mut gossiper, NOW), ["127.0.0.1:80".into()].into());
}

#[test]
fn a_gossiper_founds_no_cluster_while_its_seed_has_no_address() {
    let path = new_path("seeds");
    let seed = format!("file:{}", path.display());
    let mut gossiper = on_udp("10.0.0.7:7946", &[("seeds", &seed)]).expect("a file");
    gossiper.host().keep_warnings();
    let mut now = NOW;
    while now < NOW + Duration::from_secs(60) || gossiper.timeout() <= Duration::from_millis(20) {
        assert_eq!(callees(&mut gossiper, now), [].into());
        now += Duration::from_millis(100);
    }
    assert!(!gossiper.is_ready());
    let is_missing = |text: &String| text.contains("cannot be read");
    assert!(gossiper.problems().expect("an open host").iter().any(is_missing));

    std::fs::write(&path, "10.0.0.1\n").expect("a file");
    assert_eq!(first_callees(&mut gossiper, now), ["10.0.0.1:7946".into()].into());
    let problems = gossiper.problems().expect("an open host");
    assert!(problems.iter().all(|text| text.contains("not ready")), "{problems:?}");

    std::fs::write(&path, "10.0.0.2\n").expect("a file");
    assert_eq!(first_callees(&mut gossiper, now), ["10.0.0.2:7946".into()].into());
    assert_eq!(
        callees(&mut gossiper, now + Duration::from_secs(2)),
        ["10.0.0.2:7946".into()].into()
    );
}

#[test]
fn a_secrets_file_is_read_again() {
    let path = new_path("secrets");
    let host = Settings::new().create_host("a").expect("a host");
    let count = || host.read(|host| host.config().secrets.len()).expect("an open host");
    let secret = plasmid::new_secret().expect("random numbers");
    let text = format!("# rotated in May\r\n{secret}\r\n{secret}\r\n");
    std::fs::write(&path, &text).expect("a file");
    host.set_secrets_file(&path).expect("a valid file");
    assert_eq!((count(), settings(&[("secrets", &text)]).config().secrets.len()), (2, 2));

    std::fs::write(&path, "").expect("a file");
    let error = host.set_secrets_file(&path).expect_err("an empty file").to_string();
    assert!(error.contains("has no secret") && count() == 2, "{error}");
}
