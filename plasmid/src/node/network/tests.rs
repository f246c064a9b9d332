//! Tests of the options `listen` and `advertise`, and of the warnings about a node's options.

use plasmid_core::{Config, Secret};

use super::{Network, cluster_warning, local_ports, parse_advertised};

fn open(listen: &str) -> Result<Network, String> {
    Network::open(&[], Some(listen), None, &Config::default()).map_err(|error| error.to_string())
}

#[test]
fn listen_takes_the_forms_of_a_seed() {
    for text in ["localhost", " 127.0.0.1:0\r\n", "\"tcp://localhost:0\"", "127.000.0.1 # here"] {
        let addresses = open(text).expect(text).own_addresses.addresses();
        assert_eq!(addresses[0].ip().to_string(), "127.0.0.1", "{text:?}");
    }
    let all = open(":0").expect("a port").listener.expect("a socket");
    assert!(all.local_addr().expect("an address").ip().is_unspecified());
    for (text, cause) in [
        (" ", "the text is blank"),
        ("7527", "as in :7527"),
        ("web", "it is a name"),
        ("127.0.0.1,::1", "only one address"),
        ("[fe80::1%lo]:0", "the number of the interface"),
    ] {
        let error = open(text).map(drop).expect_err(text);
        assert!(error.starts_with("cannot listen on") && error.contains(cause), "{error}");
    }
}

#[test]
fn advertise_gives_the_typed_address_or_an_error() {
    for (text, result, warning_count) in [
        ("10.9.0.1:9000\n", Ok("10.9.0.1:9000"), 0),
        (" 10.9.0.1:9000\r", Ok("10.9.0.1:9000"), 0),
        ("'tcp://10.009.0.010'", Ok("10.9.0.10:7600"), 0),
        ("fd00::7", Ok("[fd00::7]:7600"), 0),
        ("localhost", Ok("127.0.0.1:7600"), 0),
        (":9000", Ok("0.0.0.0:9000"), 0),
        ("0.0.0.0", Ok("0.0.0.0:7600"), 1),
        ("[::]:9000", Ok("[::]:9000"), 1),
        ("", Err("the text is blank"), 0),
        ("web:9000", Err("it is a name"), 0),
        ("10.9.0.1:0", Err("the port 0"), 0),
        ("fd00::7:7527", Err("needs brackets"), 0),
    ] {
        let mut warnings = Vec::new();
        match (parse_advertised(text, Some(7600), &mut warnings), result) {
            (Ok(address), Ok(clean)) => assert_eq!(address.to_string(), clean),
            (Err(error), Err(cause)) => assert!(error.to_string().contains(cause), "{error}"),
            (got, _) => panic!("{text:?} gives {got:?}"),
        }
        assert_eq!(warnings.len(), warning_count, "{text:?}");
    }
}

#[test]
fn a_node_scans_loopback_and_its_own_ip_address() {
    for (own, count, first) in [
        (None, 256, "127.0.0.1:7527 127.0.0.1:7528"),
        (Some("127.0.0.1:7527"), 255, "127.0.0.1:7528 127.0.0.1:7529"),
        (Some("[::]:7528"), 255, "127.0.0.1:7527 127.0.0.1:7529"),
        (Some("10.9.0.1:7528"), 511, "127.0.0.1:7527 10.9.0.1:7527 127.0.0.1:7528 127.0.0.1:7529"),
        (Some("[::1]:80"), 512, "127.0.0.1:7527 [::1]:7527"),
    ] {
        let all = local_ports(own.map(|own| own.parse().expect("an address")));
        let texts: Vec<String> = all.iter().map(ToString::to_string).collect();
        assert!(all.len() == count && texts.join(" ").starts_with(first), "{own:?}: {texts:?}");
    }
}

#[test]
fn a_cluster_name_with_stray_characters_is_shown_escaped() {
    for name in ["shop\n", "shop\r", " shop", "\u{feff}shop", "sh\u{200b}op", "\"shop\""] {
        let warning = cluster_warning(name.as_bytes()).expect(name);
        assert!(warning.is_ascii() && warning.contains(&format!("name {name:?} has")), "{warning}");
        assert!(warning.contains("the cluster \"shop\""), "{warning}");
    }
    for name in [&b"shop"[..], b"our shop", "Zürich".as_bytes(), b"\xff\n"] {
        assert_eq!(cluster_warning(name), None);
    }
}

#[test]
fn options_that_are_probably_mistakes_get_a_warning() {
    let random = Some("07".repeat(32));
    let password = Some("x".repeat(31) + "\n");
    let nowhere = Some("");
    let remote = Some("10.0.0.7");
    for (cluster, seed, listen, advertise, secret, start) in [
        ("shop", "10.0.0.7", nowhere, None, &None, Some("`listen` is empty and")),
        ("shop", "10.0.0.7", nowhere, None, &random, None),
        ("shop", ":80", nowhere, None, &None, None),
        ("shop", ":80", nowhere, remote, &None, Some("`advertise` is set, but `listen`")),
        ("shop", ":80", None, remote, &None, Some("`advertise` is set, but this")),
        ("shop", ":80", Some("localhost:0"), remote, &None, None),
        ("shop", "fd00::7:7530", nowhere, None, &random, Some("fd00::7:7530 is read as")),
        ("shop", ":80", nowhere, None, &password, Some("a secret looks like a password")),
        ("shop ", ":80", nowhere, None, &None, Some("the cluster name")),
    ] {
        let secrets = secret.iter().map(|text| Secret::new(text).expect("a secret")).collect();
        let config = Config { cluster: cluster.into(), secrets, ..Config::default() };
        let network = Network::open(&[seed.into()], listen, advertise, &config).expect("a network");
        let warnings = network.warnings;
        assert_eq!(warnings.len(), usize::from(start.is_some()), "{start:?}: {warnings:?}");
        assert!(warnings.concat().starts_with(start.unwrap_or("")), "{warnings:?}");
    }
}
