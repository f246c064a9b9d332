//! A command fetches the keys that it needs, and all of those.

use std::time::Duration;

use crate::cluster::Cluster;

#[test]
fn short_commands_fetch_no_other_keys() {
    let cluster = Cluster::of(1);
    for at in 0..2000 {
        let (key, noise) = (format!("other/{at}"), plasmid::new_secret().expect("entropy"));
        cluster.host().set(&key, &noise).expect("a write");
        cluster.host().shared().set(&key, &noise).expect("a write");
    }
    let own = "get other/7 --member m0";
    cluster.host().totals("hits/").add("a", 1, Duration::from_secs(600)).expect("an add");
    let keys = ["set a/b 1", "get a/b", "list a/", "export a/", "delete a/b", "import -", own];
    let others = ["members", "total hits/a", "clear hits/a", "broadcast topic text"];
    for line in keys.into_iter().chain(others) {
        let before = cluster.nodes[0].stats().bytes_out;
        cluster.feed(line, b"a=1\nz=2\n").ok();
        assert!(cluster.nodes[0].stats().bytes_out < before + 10_000, "{line}");
    }
}

#[test]
fn an_import_counts_the_keys_that_it_has_not_fetched() {
    let file = format!(r#"{{"new": {{"value": "{}", "ttl_ms": 60000}}}}"#, "v".repeat(9_000));
    for (limit, max) in [("ttl_keys", 3), ("state_bytes", 35_000)] {
        let mut cluster = Cluster::of(0);
        cluster.add("m0", |node| node.option(limit, max));
        for key in ["a", "b", "c"] {
            let ttl = Duration::from_secs(3600);
            cluster.host().shared().set_expiring(key, [7; 9_000], ttl).expect("a write");
        }
        cluster.feed("import -", file.as_bytes()).fails(2, &format!("the limit {limit} is"));
    }
}

#[test]
fn an_export_has_more_keys_with_a_ttl_than_the_default_limit() {
    let mut cluster = Cluster::of(0);
    cluster.add("m0", |node| node.option("ttl_keys", 66_000));
    for key in 0..66_000 {
        let ttl = Duration::from_secs(3600);
        cluster.host().shared().set_expiring(key.to_string(), "v", ttl).expect("a write");
    }
    assert_eq!(cluster.run("export").ok().matches("ttl_ms").count(), 66_000);
}

#[test]
fn an_oversized_seeds_file_is_refused() {
    let file = tempfile::NamedTempFile::new().expect("a file");
    file.as_file().set_len((1 << 20) + 1).expect("space");
    let line = format!("members --seed file:{}", file.path().display());
    Cluster::of(0).run(&line).fails(2, "larger than 1 MiB");
}
