//! Tests of the parser, with seeds as people type them.

use crate::node::seeds::SeedParser;

/// Returns the seeds of an item, with spaces between them.
fn read(text: &str, allows_remote: bool) -> Result<String, String> {
    let seeds = SeedParser::new(allows_remote).item(text)?;
    Ok(seeds.iter().map(ToString::to_string).collect::<Vec<_>>().join(" "))
}

/// Returns the seed of a file. On Windows, its path has a drive and backslashes.
fn file(path: &str) -> String {
    format!("file:{}", std::path::absolute(path).expect("a path").display())
}

#[test]
fn every_form_of_a_seed_gives_the_clean_result() {
    for (text, clean) in [
        ("10.0.0.7", "10.0.0.7:7527"),
        ("10.0.0.7:80", "10.0.0.7:80"),
        ("[10.0.0.7]", "10.0.0.7:7527"),
        ("192.168.001.020:0080", "192.168.1.20:80"),
        ("fd00::7", "[fd00::7]:7527"),
        ("[fd00::7:7527]", "[fd00::7:7527]:7527"),
        ("[fd00::7]", "[fd00::7]:7527"),
        (" [fd00::7]:80 ", "[fd00::7]:80"),
        ("[fe80::1%2]:80", "[fe80::1%2]:80"),
        ("fe80::1%2", "[fe80::1%2]:7527"),
        ("plasmid.default.svc", "plasmid.default.svc:7527"),
        ("plasmid.default.svc.", "plasmid.default.svc.:7527"),
        ("web_1:80", "web_1:80"),
        ("1.web", "1.web:7527"),
        ("LocalHost.:80", "localhost:80"),
        (":80", "127.0.0.1:80"),
        ("tcp://10.0.0.7:80", "10.0.0.7:80"),
        ("TCP://[fd00::7]:80/", "[fd00::7]:80"),
        ("\u{feff}10.0.0.7:80\r\n", "10.0.0.7:80"),
        ("\u{a0}10.0.0.7\u{200b}", "10.0.0.7:7527"),
        ("\"web:80\"", "web:80"),
        ("'web'", "web:7527"),
        ("“web”", "web:7527"),
        ("web # the first, 10.0.0.9", "web:7527"),
        ("web // the first", "web:7527"),
        ("a,b", "a:7527 b:7527"),
        ("\"a\", \"b\",", "a:7527 b:7527"),
        ("a;b", "a:7527 b:7527"),
        ("a # first\rb\n", "a:7527 b:7527"),
        ("10.0.0.7 web:80\tlocalhost ::1", "10.0.0.7:7527 web:80 localhost:7527 [::1]:7527"),
        ("file:/etc/seeds", "file:/etc/seeds"),
        ("file:///etc/seeds", "file:/etc/seeds"),
        ("\"file:/my seeds, #1\"\n", "file:/my seeds, #1"),
        ("a, file:/etc/seeds", "a:7527 file:/etc/seeds"),
    ] {
        let clean = clean.replace("file:/etc/seeds", &file("/etc/seeds"));
        let clean = clean.replace("file:/my seeds, #1", &file("/my seeds, #1"));
        assert_eq!(read(text, true), Ok(clean), "{text:?}");
    }
    let url = file("/etc/seeds").replace('\\', "/").replace("file:", "file:///");
    assert_eq!(read(&url, true), Ok(file("/etc/seeds")), "{url}");
}

#[test]
fn any_other_text_gets_its_cause() {
    for (text, cause) in [
        ("", "the seed is blank"),
        (" , # nothing", "the seed is blank"),
        ("file:", "the path is missing"),
        ("web:", "the port is missing"),
        ("web:0", "no node has the port 0"),
        ("web:70000", "not a number up to 65535"),
        ("web:0x50", "not a number up to 65535"),
        ("7528", "as in :7528"),
        ("10.1.7", "four decimal numbers"),
        ("10.0.0.256", "four decimal numbers"),
        ("10..0.7", "four decimal numbers"),
        ("0x7f.0.0.1", "four decimal numbers"),
        ("2130706433", "four decimal numbers"),
        ("10.0.0.0/24", "cannot contain '/'"),
        ("10.0.0.7#9000", "cannot contain '#'"),
        ("we\u{200b}b", "cannot contain '\\u{200b}'"),
        ("---", "needs a letter"),
        ("a b", "a space cannot"),
        ("10.0.0.7 9000", "a space cannot"),
        ("10.0.0.7 :9000", "a space cannot"),
        ("; 10.0.0.7", "a comment starts with #"),
        ("http://web", "the only scheme"),
        ("tcp://", "nothing follows"),
        ("a:b:c", "need an IPv6 address"),
        ("[fd00::7", "the closing bracket is missing"),
        ("[fd00::7]80", "only a colon and a port"),
        ("[fe80::1%lo]:80", "the number of the interface"),
        ("fd00::7:7527", "as in [fd00::7]:7527"),
        ("fd00::7:17000", "as in [fd00::7]:17000"),
        ("::1:7528", "as in [::1]:7528"),
        ("10.0.0.7,web:", "so \"web:\" is not an address"),
        (&"a".repeat(254), "at most 253 characters"),
    ] {
        let error = read(text, true).expect_err(text);
        assert!(error.contains(cause) && error.len() < 300, "{text:?}: {error}");
    }
}

#[test]
fn a_node_without_a_secret_accepts_only_its_own_machine() {
    for text in ["localhost.", "127.000.000.001", ":7528", "::1", "tcp://127.0.0.2"] {
        assert!(read(text, false).is_ok(), "{text}");
    }
    for text in ["10.0.0.7", "localhost,10.0.0.7", "localhost.example", "0177.0.0.1"] {
        assert!(read(text, false).expect_err(text).contains("is not localhost"), "{text}");
    }
}

#[test]
fn an_ipv6_address_that_seems_to_end_in_a_port_gets_a_warning() {
    for (text, count) in [("fd00::7:7530", 1), ("[fd00::7:7530]", 0), ("fd00::7:1", 0)] {
        let mut parser = SeedParser::new(true);
        parser.item(text).expect(text);
        assert_eq!(parser.warnings.len(), count, "{text}");
    }
}

#[test]
fn a_relative_path_does_not_depend_on_a_later_working_directory() {
    let path = std::env::current_dir().expect("a directory").join("seeds");
    assert_eq!(read("file:seeds", false), Ok(format!("file:{}", path.display())));
}
