//! Metrics, problems and the log.

use std::sync::Mutex;
use std::time::Duration;

use plasmid::{Error, ErrorKind, MemberState, Secret, new_secret};

use crate::helpers::new_path;
use crate::operating::helpers::{builder, counter, has_problem, ready, wait_until};

fn secret() -> Result<[Secret; 1], Error> {
    Ok([Secret::new(new_secret()?)?])
}

#[test]
fn metrics_and_counters_describe_the_cluster() -> Result<(), Error> {
    let a = ready(builder("metrics").id("a"))?;
    let b = ready(builder("metrics").id("b").path(new_path("metrics")))?;
    a.host().set("load", "1")?;
    b.host().set("load", "2")?;
    b.host().set("zone", "west")?;
    let before = counter(&a, "memory_bytes");
    b.host().shared().set("sale", [0; 10_000])?;
    wait_until(|| counter(&a, "shared_keys") == 1 && counter(&a, "member_keys") == 2);
    assert!(counter(&a, "memory_bytes") > before + 10_000);
    assert_eq!(a.host().get_from_alive("load")?.len(), 2);

    b.close()?;
    wait_until(|| a.members().is_ok_and(|all| all[1].state == MemberState::Stopped));
    assert_eq!(a.host().get_from_all("load")?.len(), 2);
    assert_eq!(Vec::from_iter(a.host().get_from_alive("load")?), [(b"a".into(), b"1".into())]);
    let metrics = a.metrics();
    for line in [
        "# TYPE plasmid_members gauge",
        "plasmid_members{state=\"alive\"} 1",
        "plasmid_members{state=\"stopped\"} 1",
        "plasmid_keys{map=\"own\"} 1",
        "plasmid_keys{map=\"members\"} 2",
        "# TYPE plasmid_storage_errors_total counter",
        "plasmid_storage_errors_total 0",
        "plasmid_verdicts_total 0",
        "plasmid_behind_members 0",
    ] {
        assert!(metrics.lines().any(|known| known == line), "{line} is not in {metrics}");
    }
    let report: serde_json::Value = serde_json::from_str(&a.report()?).expect("JSON");
    assert!(a.counters().iter().all(|(name, _)| report["stats"][name].is_u64()), "{report}");
    assert!(report["stats"]["refused"]["foreign"].is_u64(), "{report}");
    Ok(())
}

#[test]
fn both_sides_name_a_mismatch_of_limits_and_the_smaller_one_names_what_it_lacks()
-> Result<(), Error> {
    let large = ready(builder("limits").id("large"))?;
    let small = ready(builder("limits").id("small").option("value_bytes", 100))?;
    let mismatch = "the limit value_bytes is 100 at 'small', but 1048576 at 'large'";
    wait_until(|| has_problem(&large, mismatch) && has_problem(&small, mismatch));

    large.host().shared().set("report", [0; 101])?;
    wait_until(|| has_problem(&small, "shared key 'report', because of its limit value_bytes"));
    large.host().shared().delete("report")?;
    // This value needs fragments.
    large.host().set("report", vec![0; 500_000])?;
    wait_until(|| has_problem(&small, "the member 'large', because of its limit value_bytes"));
    assert!(counter(&small, "skipped") > 0 && counter(&small, "problems") >= 2);

    small.close()?;
    wait_until(|| !has_problem(&large, mismatch));
    Ok(())
}

#[test]
fn both_sides_name_a_missing_secret_on_one_machine() -> Result<(), Error> {
    let sealed = ready(builder("missing").secrets(secret()?))?;
    let plain = ready(builder("missing"))?;
    wait_until(|| has_problem(&sealed, "on this machine connected, but it has no secret"));
    wait_until(|| has_problem(&plain, "' and no secret: if it should join, check both"));
    Ok(())
}

#[test]
fn a_lone_node_names_its_cluster_and_secret_until_it_finds_a_peer() -> Result<(), Error> {
    let other = ready(builder("lone-other").secrets(secret()?))?;
    let lone = ready(builder("lone"))?;
    let hint = "refused this node, which has the cluster name 'lone-";
    wait_until(|| has_problem(&lone, hint));
    let timeout = lone.wait_joined(std::time::Duration::ZERO).expect_err("it is alone");
    assert!(timeout.to_string().contains(hint), "{timeout}");
    // Another cluster on the same machine is normal.
    assert!(!has_problem(&other, "it has no secret"), "{:?}", other.problems());

    let _peer = builder("lone").start()?;
    wait_until(|| lone.problems().is_empty());
    Ok(())
}

#[test]
fn events_go_to_the_crate_log() -> Result<(), Error> {
    struct Lines(Mutex<Vec<String>>);
    impl log::Log for Lines {
        fn enabled(&self, _: &log::Metadata<'_>) -> bool {
            true
        }
        fn log(&self, record: &log::Record<'_>) {
            let line = format!("{} {} {}", record.level(), record.target(), record.args());
            self.0.lock().expect("a lock").push(line);
        }
        fn flush(&self) {}
    }
    static LINES: Lines = Lines(Mutex::new(Vec::new()));
    log::set_logger(&LINES).expect("the only logger");
    log::set_max_level(log::LevelFilter::Warn);

    // No other program can listen on this port without privileges.
    let _node = builder("log").seeds(["127.0.0.1:1"]).start()?;
    let expected = "WARN plasmid 127.0.0.1:1 refuses connections";
    wait_until(|| LINES.0.lock().expect("a lock").iter().any(|line| line.starts_with(expected)));
    Ok(())
}

#[test]
fn the_builder_returns_its_first_error() {
    let error = builder("errors").option("keybytes", 1).option("history", "x").start();
    let error = error.expect_err("no such option");
    assert_eq!(error.kind(), ErrorKind::InvalidArgument);
    assert!(error.to_string().starts_with("there is no option \"keybytes\""), "{error}");
    let error = builder("errors").option("nonce", 1).start().expect_err("not for nodes");
    assert!(error.to_string().starts_with("a node has no option nonce"), "{error}");
}

#[test]
fn a_failure_timeout_outside_of_its_range_is_refused() {
    let start =
        |ms| builder("timeout").failure_timeout(Duration::from_millis(ms)).start().map(drop);
    assert_eq!((start(2_000), start(600_000)), (Ok(()), Ok(())));
    for ms in [0, 1_999, 600_001] {
        let error = start(ms).expect_err("a time outside of the range").to_string();
        let range = "must be from 2000 (2 s) to 600000 (10 minutes)";
        assert_eq!(error, format!("failure_timeout_ms is {ms}, but {range}"));
    }
}

#[test]
fn a_node_shows_its_zone_and_refuses_an_invalid_one() {
    let node = builder("zone").id("a").zone("eu-west-1a").gateway(true).start().expect("a node");
    assert_eq!(node.place("a").expect("a node").zone(), Some("eu-west-1a"));
    assert!(node.report().expect("a node").contains(r#""zone":"eu-west-1a""#));
    for name in ["eu west", "a\nopen", "\u{1b}[2J", &"a".repeat(64)] {
        let error = builder("zone").zone(name).start().expect_err("an invalid name").to_string();
        assert!(error.starts_with("zone is ") && !error.contains(char::is_control), "{error}");
    }
}
