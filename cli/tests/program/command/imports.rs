//! The formats and the options of `import`, and `delete --prefix`.

use crate::cluster::{Cluster, shared};

#[test]
fn the_files_that_people_have_are_read() {
    let cluster = Cluster::of(1);
    for (flags, file, expected) in [
        (
            "",
            r#"{"db": {"host": "db1", "x": {"value": 1}}, "e": {}}"#,
            "db/host db1;db/x/value 1;e {}",
        ),
        ("", r#"{"sale": {"end_ms": 5}}"#, "sale/end_ms 5"),
        (" --nested", r#"{"discount": {"value": 10}}"#, "discount/value 10"),
        (" --keep-types --prefix s/", r#"{"v": "1.10", "n": null}"#, "s/v \"1.10\";s/n null"),
        ("", r#"[{"key": "sale", "flags": 0, "value": "b24="}]"#, "sale on"),
        ("", r#"[{"key": "sale", "value": "b24=", "ttl_ms": 9000}]"#, "sale b24="),
        ("", "# c\r\nexport A = $b # c\r\n\r\nB=\nC='\\n #' # c", r"A $b;B ;C \\n #"),
        ("", "export\tA=\"a\r\nb\\n\\r\"", r"A a\nb\n\r"),
        ("", "A='$B `c`'#d\nE=f\\\\g`", r"A $B `c`;E f\\\\g`"),
        ("", "//a=1", "//a 1"),
        ("", "// \"\n{\"a\": \"\\\"//\", /* \n */ \"b\": \"/**/\"} // c", "a \"//;b /**/"),
        ("", r#"[{"key": "a", "value": "b2\n4=", "namespace": "n", "partition": "p"}]"#, "a on"),
        (
            "",
            r#"[{"key": "a", "value": "b24="}, {"key": "b", "flags": 0, "value": "b24="}]"#,
            "a on;b on",
        ),
        ("", r#"[{"key": "a", "value": "b24="}, {"key": "b", "value": "on"}]"#, "a b24=;b on"),
        ("", r#"[{"key":"a","value":"true"}]"#, "a true"),
    ] {
        let lines = expected.split(';').map(|it| format!("add\t{}\n", it.replacen(' ', "\t", 1)));
        let ran = cluster.feed(&format!("import - --dry-run{flags}"), file.as_bytes());
        assert_eq!(ran.error, "", "{file}");
        assert_eq!(ran.ok(), String::from_iter(lines));
    }
    assert_eq!(cluster.host().shared().len(), Ok(0));
}

#[test]
fn an_exported_key_keeps_its_end() {
    let cluster = Cluster::of(1);
    let end_ms = |key: &str| {
        let read = cluster.host().read(|host| host.view().shared_write(key.as_bytes())?.end_ms);
        read.expect("a host").expect("a key with a TTL")
    };
    cluster.run("set session valid --ttl 1h").ok();
    let first_end_ms = end_ms("session");
    for command in ["export", "list --json"] {
        let file = cluster.run(command).ok();
        assert!(file.contains(&first_end_ms.to_string()), "{file}");
        // The same file, as it would be half an hour and two hours after the export.
        let aged =
            |ms: u64| file.replace(&first_end_ms.to_string(), &(first_end_ms - ms).to_string());
        cluster.feed("import - --prefix live/", aged(1_800_000).as_bytes()).ok();
        assert!(end_ms("live/session").abs_diff(first_end_ms - 1_800_000) < 60_000);
        let ran = cluster.feed("import - --prefix ended/", aged(7_200_000).as_bytes());
        assert!(ran.error.contains("have expired since their export"), "{}", ran.error);
        ran.ok();
        assert_eq!(shared(cluster.host(), "ended/session"), None);
        cluster.run("delete live/session").ok();
    }
}

#[test]
fn a_doubtful_reading_gets_a_warning() {
    let cluster = Cluster::of(1);
    for (file, value, warning) in [
        (r#"a="\t\"\\\$""#, "\t\"\\$", "are read as escapes"),
        ("a='${b}'", "${b}", "a variable is stored as it is written"),
        ("a=x#y #z", "x#y", "a # without a space before it stays"),
        ("a=x$B", "x$B", "a variable is stored as it is written"),
        ("a=\"$1\"", "$1", "a variable is stored as it is written"),
        (r#"[{"key":"a","value":"b24="}]"#, "b24=", "if they are base64 from Consul"),
        (r#"[{"key": "a", "value": "true"}]"#, "true", "if they are base64 from Consul"),
    ] {
        let ran = cluster.feed("import -", file.as_bytes());
        assert!(ran.error.contains("line 1: ") && ran.error.contains(warning), "{}", ran.error);
        assert_eq!(shared(cluster.host(), "a"), Some(value.into()));
    }
}

#[test]
fn other_input_gets_its_line_and_its_cause() {
    let deep = format!("\n{}1{}", r#"{"a":"#.repeat(10_000), "}".repeat(10_000));
    let mixed = r#"[{"key": "a", "flags": 0, "value": ""}, {"key": "b", "value": "on"},
        {"key": "c", "value": "true"}]"#;
    for (file, cause) in [
        ("A=1\nsale: on", "this is neither JSON nor"),
        ("A=1\nB=\"open\nC=2", "the quote is never closed"),
        ("A=1\nB='it's'", "text follows the closing quote"),
        ("{\"a/b\": 1, \"a\": {\n\"b\": 2}}", "the key 'a/b' is in line 1 too"),
        ("{\"a\": {\"value\": 1},\n\"db\": {\"port\": 2}}", "unknown field `port`"),
        ("{\n\"a\": {\"value\": 1, \"ttl\": 5}}", "unknown field `ttl`"),
        ("[\n{\"key\": \"a\", \"value\": 2, \"by\": 5}]", "unknown field `by`"),
        ("{\n\"a\": NaN}", "expected value: JSON cannot continue with 'NaN}'"),
        ("[\n{\"key\": \"a\", \"flags\": 4, \"value\": \"\"}]", "a key cannot keep the flags 4"),
        ("[\n{\"key\": \"a\", \"flags\": null, \"value\": \"\"}]", "the field `flags` must"),
        ("[\n{\"key\": 1, \"value\": \"\"}]", "the field `key` must be a string, not 1"),
        ("[\n{\"Key\": \"a\"}]", "the item has no field `key`"),
        ("[\n{\"key\": \"a\", \"key\": \"b\"}]", "duplicate field \"key\""),
        ("[\n{\"key\": \"a\", \"value\": \"b24=\"}]", "this value can be text, or base64"),
        (mixed, "this value can be text, or base64"),
        ("/*\n*/ {\"a\": null}", "the key 'a' has no value"),
        ("{/* é\n*/ \"a\": 1,} // c", "trailing comma"),
        ("{ // c\n\"a\": 01 /* c */}", "invalid number"),
        ("{\"a\": 1}\n/* open", "trailing characters"),
        ("A=1\nB=`a=1\nb=2`", "only some .env parsers take backticks"),
        ("A=1\nB=\\$a", "only some .env parsers remove the backslash"),
        ("A=1\nB=a\u{3000}", "only some .env parsers remove the invisible"),
        ("A=1\nB='C:\\\\shop'", r"only some .env parsers take \\ and \'"),
        ("A=1\nB='it\\'s'", r"only some .env parsers take \\ and \'"),
        ("A=1\nB=\"C:\\data\"", ".env parsers disagree about this backslash"),
        (&deep, "the key has 129 bytes"),
    ] {
        Cluster::of(0).feed("import -", file.as_bytes()).fails(2, &format!("line 2: {cause}"));
    }
    Cluster::of(0).feed("import - --prune", b"\n").fails(2, "the file is empty");
    Cluster::of(0).feed("import - --prune", b"[]").fails(2, "the list is empty");
    Cluster::of(0).feed("import - --prune", b"# A=1\n").fails(2, "the file has only comments");
}

#[test]
fn pruning_and_deleting_stay_below_their_prefix() {
    let cluster = Cluster::of(1);
    cluster.feed("import -", b"f/a=1\nf/b=1\nf/c=1\nother=1").ok();
    let (line, file) = ("import - --prefix f/ --prune", b"a=1\nb=2");
    let plan = cluster.feed(&format!("{line} --dry-run"), file).ok();
    assert_eq!(plan, "change\tf/b\t2\ndelete\tf/c\n");
    cluster.feed(line, file).ok();
    cluster.feed("import - --prefix= --prune", file).fails(2, "--prefix");
    let export = cluster.run("export f/").out;
    cluster.run("set f/later 1").ok();
    cluster.feed(line, &export).fails(2, "use --prune='f/' without --prefix");
    cluster.feed("import - --prune=", &export).fails(2, "--prune");
    cluster.feed("import - --prune=f/", &export).ok();
    cluster.run("delete --prefix ").fails(2, "the prefix is empty");
    assert_eq!(cluster.run("delete --prefix f/ --dry-run").ok(), "delete\tf/a\ndelete\tf/b\n");
    cluster.run("delete --prefix f/").ok();
    cluster.run("delete --prefix f/").fails(1, "no shared key starts with 'f/'");
    assert_eq!(cluster.run("list").ok(), "other\t1\n");
}

#[test]
fn an_import_beyond_the_limit_on_keys_with_a_ttl_is_refused() {
    let cluster = Cluster::of(1);
    cluster.run("set lease mine --ttl 1h").ok();
    let fields = (0..65_536).map(|at| format!(r#""{at}": {{"value": 1, "ttl_ms": 9000}}"#));
    let file = format!("{{{}}}", Vec::from_iter(fields).join(",\n"));
    cluster.feed("import -", file.as_bytes()).fails(2, "line 65536: there would be 65537 keys");
}

#[test]
fn an_import_that_stops_says_how_many_keys_are_confirmed() {
    let mut cluster = Cluster::of(0);
    // The check before the import counts only the bytes of keys and values.
    cluster.add("m0", |node| node.option("state_bytes", 500_000));
    let file = String::from_iter((1_000..4_000).map(|at| format!("{at}={at:060}\n")));
    let ran = cluster.feed("import -", file.as_bytes()).fails(4, " of 3000 keys have reached");
    let done = (1..3_000).find(|done| ran.error.contains(&format!("the first {done} of")));
    let mut confirmed = (1_000..).take(done.expect("a confirmed step"));
    assert!(confirmed.all(|at| shared(cluster.host(), at.to_string()).is_some()));
}

#[cfg(unix)]
#[test]
fn an_interrupted_import_says_how_many_keys_are_confirmed() {
    let (cluster, (stalled, has_stalled)) = (Cluster::of(0), std::sync::mpsc::channel());
    let host = plasmid::Host::new("stalling", cluster.config()).expect("a host");
    let seed = crate::cluster::serve(host, move |host| {
        while shared(host, "1000").is_some() {
            let _ = stalled.send(());
            std::thread::park();
        }
    });
    let file = tempfile::NamedTempFile::new().expect("a file");
    let lines = String::from_iter((1_000..4_000).map(|at| format!("{at}={at:060}\n")));
    std::fs::write(&file, lines).expect("a file");
    let mut import = cluster.command(&["import", "--seed", &seed]);
    let import = import.arg(file.path()).spawn().expect("a start");
    has_stalled.recv_timeout(crate::cluster::PATIENCE).expect("the first step");
    crate::cluster::signal(&import, "TERM");
    let output = import.wait_with_output().expect("an end");
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success() && error.contains(" of 3000 keys have reached"), "{error}");
}
