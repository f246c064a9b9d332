//! `export` and `import`.

use std::time::Duration;

use crate::cluster::{Cluster, finish, plasmid, shared};

#[test]
fn a_round_trip_keeps_any_bytes_and_the_ttls() {
    let (from, to) = (Cluster::of(1), Cluster::of(1));
    let all: Vec<u8> = (0..=255).collect();
    let keys = from.host().shared();
    for (key, value) in [
        (&b"plain"[..], &b"on"[..]),
        (b"empty", b""),
        (b"\xff", &all),
        (b"base64:/w==", b"the name of the key above"),
        (b"\0\"\\\n", "é\r\n\u{202e}😀".as_bytes()),
    ] {
        keys.set(key, value).expect("a write");
    }
    keys.set_expiring("lease", "mine", Duration::from_secs(3600)).expect("a write");
    keys.set("gone", "x").and_then(|_| keys.delete("gone")).expect("a write");

    to.feed("import -", from.run("export").ok().as_bytes()).ok();
    assert_eq!(to.host().shared().entries(), keys.entries());
    let end_ms = |cluster: &Cluster, key: &[u8]| {
        cluster.host().view().expect("a view").shared_write(key).expect("a write").end_ms
    };
    assert_eq!(end_ms(&to, b"plain"), None);
    assert!(end_ms(&to, b"lease") >= end_ms(&from, b"lease"));
    assert_eq!(from.run("export pl").ok(), "{\n  \"plain\": \"on\"\n}\n");
}

#[test]
fn an_export_of_own_keys_has_their_ttls() {
    let cluster = Cluster::of(1);
    cluster.host().set_expiring("ready", "1", Duration::from_secs(3600)).expect("a write");
    let id = String::from_utf8_lossy(cluster.host().view().expect("a view").id()).into_owned();
    let export = cluster.run(&format!("export --member {id}")).ok();
    let export: serde_json::Value = serde_json::from_str(&export).expect("JSON");
    let ttl_ms = export["ready"]["ttl_ms"].as_u64().expect("a TTL");
    assert!((1_800_000..3_700_000).contains(&ttl_ms), "{export}");
}

#[test]
fn a_file_is_read_as_people_type_and_save_it() {
    let cluster = Cluster::of(1);
    let text = "{\r\n\"text\": \"é😀\",\r\n\"flag\": false, \"price\": 1.50,\r\n\
                \"object\": {\"value\": {\"a\":1}}}\r\n";
    let marked = format!("\u{feff}{text}");
    for bytes in [
        text.into(),
        marked.clone().into_bytes(),
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ] {
        cluster.host().shared().set("text", "old").expect("a write");
        cluster.feed("import -", &bytes).ok();
        assert_eq!(
            cluster.run("list").ok(),
            "flag\tfalse\nobject\t{\"a\":1}\nprice\t1.50\ntext\té😀\n"
        );
    }
    let unmarked = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
    cluster.feed("import -", &unmarked).fails(2, "UTF-16 with a byte order mark: save it as UTF-8");
}

#[test]
fn an_invalid_file_changes_nothing_and_the_error_names_the_line() {
    let mut cluster = Cluster::of(0);
    cluster.add("m0", |node| node.option("value_bytes", 5).option("shared_keys", 2));
    let long_key = format!("\"{}\": 1", "k".repeat(129));
    for (third_line, cause) in [
        (&b"\"b\" 1"[..], "expected `:`"),
        (b"\"\\u0061\": 2", "the key 'a' is in line 2 too"),
        (b"\"\": 1", "the key has 0 bytes"),
        (long_key.as_bytes(), "the key has 129 bytes"),
        (b"\"b\": null", "the key 'b' has no value"),
        (b"\"b\": \"caf\xe9\"", "this is not text in UTF-8"),
        (b"\"b\": {\"value\": 1, \"ttl_ms\": 5.0}", "the field `ttl_ms` must be a whole number"),
        (b"\"b\": {\"value\": 1, \"ttl_ms\": 0}", "ttl_ms is 0"),
        (b"\"b\": {\"value_base64\": \"?\"}", "the base64 is invalid"),
        (b"\"b\": \"123456\"", "the value has 6 bytes, but the limit value_bytes is 5 at 'm0'"),
        (b"\"b\": 1, \"c\": 1", "there would be 3 shared keys"),
    ] {
        let file = [b"{\r\n\"a\": 1,\r\n", third_line, b"\r\n}"].concat();
        cluster.feed("import -", &file).fails(2, &format!("standard input, line 3: {cause}"));
    }
    cluster.feed("import -", b"[]").ok();
    assert_eq!(shared(cluster.host(), "a"), None);
}

#[test]
fn a_huge_file_is_refused_before_it_is_read() {
    let file = tempfile::NamedTempFile::new().expect("a file");
    file.as_file().set_len((256 << 20) + 1).expect("a sparse file");
    finish(plasmid(&["import"]).arg(file.path()), b"").fails(2, "is larger than 256 MiB");
    if cfg!(unix) {
        finish(&mut plasmid(&["import", "/dev/zero"]), b"").fails(2, "is larger than 256 MiB");
    }
    finish(&mut plasmid(&["import", "/nowhere"]), b"").fails(2, "cannot read /nowhere");
}

#[test]
fn an_import_of_many_messages_is_confirmed_as_a_whole() {
    let cluster = Cluster::of(2);
    let fields: Vec<_> = (0..5000).map(|at| format!("\"{at}\": \"{at:0200}\"")).collect();
    cluster.feed("import - --all", format!("{{{}}}", fields.join(",")).as_bytes()).ok();
    assert!(cluster.nodes.iter().all(|node| node.host().shared().len() == Ok(5000)));
}
