//! The problems and the numbers of a gossiper tell an operator what is wrong, and where.

use plasmid_core::{Config, Secret};
use plasmid_tests::datagrams::{Datagram, Member, name, options};

use super::{Cluster, NOBODY, VERDICT_MS, cluster, cluster_with, join, seeds, set, share};

fn problems(member: &Member) -> String {
    member.gossiper.as_ref().expect("a gossiper").problems(&member.host).join("\n")
}

fn counter(member: &Member, name: &str) -> u64 {
    let counters = member.gossiper.as_ref().expect("a gossiper").counters(&member.host);
    counters.into_iter().find(|(it, _)| *it == name).expect("the counter").1
}

fn with_secret(number: u8) -> Config {
    let secret = Secret::new(Vec::from_iter((0..32).map(|at| at * 7 + number))).expect("a secret");
    Config { secrets: vec![secret], ..Config::default() }
}

fn join_with(net: &mut Cluster, config: Config) {
    let at = net.processes.len();
    net.add(Member::new(at, net.now_ms, config, options(at)));
}

/// Lets the second member write 20 KB each second.
fn write_for(net: &mut Cluster, seconds: u64) {
    for _ in 0..seconds {
        share(net, 1, &format!("key{}", net.now_ms), &[7; 20_000]);
        net.run(1000);
    }
}

#[test]
fn a_busy_cluster_with_losses_has_no_problem() {
    seeds(2, |seed| {
        let net = &mut cluster(seed, 6);
        net.loss = Box::new(|_, _| 0.1);
        for _ in 0..20 {
            write_for(net, 3);
            for member in &net.processes {
                assert_eq!(problems(member), "");
                assert!(counter(member, "behind_seconds") < 10);
            }
        }
    });
}

#[test]
fn a_seed_names_the_members_with_a_wrong_secret_a_slow_link_and_a_wrong_limit() {
    seeds(3, |seed| {
        let net = &mut cluster_with(seed, 6, &with_secret(0), |_| {});
        join_with(net, with_secret(1));
        let mut limited = with_secret(0);
        limited.limits.value_bytes = 100;
        join_with(net, limited);
        net.link(5).download = Some(5_000);
        net.link(5).queue_ms = Some(500);
        write_for(net, 70);

        let found = problems(&net.processes[0]);
        let [slow, secret, limit] = Vec::from_iter(found.lines())[..] else { panic!("{found}") };
        assert!(slow.contains("' to 'h5')") && !slow.contains(", from"), "{slow}");
        assert!(secret.contains("from 'h6': the message is sealed with a secret"), "{secret}");
        assert!(limit.contains("the limit value_bytes is 100 at 'h7'"), "{limit}");
        assert_eq!(counter(&net.processes[0], "problems"), 3);
        assert!(counter(&net.processes[5], "behind_seconds") >= 30);

        net.stop(6);
        net.stop(7);
        net.link(5).download = None;
        net.run(125_000);
        (0..6).for_each(|at| assert_eq!(problems(&net.processes[at]), ""));
    });
}

#[test]
fn a_slow_upload_is_the_common_end_of_the_slow_links() {
    let net = &mut cluster(1, 4);
    net.link(3).upload = Some(5_000);
    net.link(3).queue_ms = Some(500);
    set(net, 3, "large", &vec![7; 1_000_000]);
    net.run(60_000);
    let found = problems(&net.processes[0]);
    assert!(found.contains("(from 'h3' to '"), "{found}");
    assert!(counter(&net.processes[3], "channels_accepted") > 0);
    assert!(net.processes[..3].iter().any(|it| counter(it, "channels_opened") > 0));
}

#[test]
fn noise_is_no_problem_and_hides_none() {
    let net = &mut cluster_with(1, 1, &with_secret(0), |_| {});
    let noise = || Datagram { from: NOBODY, to: 0, bytes: b"GET / HTTP/1.1".into() };
    net.send(noise());
    net.run(100);
    assert_eq!(counter(&net.processes[0], "refused_unsealed"), 1);
    assert_eq!(problems(&net.processes[0]), "");

    join_with(net, Config::default());
    net.run(100);
    net.stop(1);
    net.send(noise());
    net.run(100);
    assert!(problems(&net.processes[0]).contains("from 'h1': the message is not sealed"));
}

#[test]
fn a_silent_seed_is_a_problem_until_it_answers() {
    let net = &mut cluster(1, 1);
    join(net, |it| it.seeds.push(name(2)));
    assert_eq!(problems(&net.processes[1]), "");
    net.run(10_000);
    assert!(problems(&net.processes[1]).contains("the seed 'h2' does not answer"));
    join(net, |_| {});
    net.run(5_000);
    assert_eq!(problems(&net.processes[1]), "");
}

#[test]
fn only_the_smaller_side_of_a_partition_is_behind() {
    seeds(3, |seed| {
        let net = &mut cluster(seed, 6);
        net.loss = Box::new(|from, to| f64::from((from < 2) != (to < 2)));
        net.run(100_000);
        let behind = Vec::from_iter(net.processes.iter().map(|it| counter(it, "behind_seconds")));
        assert!(behind[..2].iter().all(|it| (95..110).contains(it)), "{behind:?}");
        assert!(behind[2..].iter().all(|it| *it < 5), "{behind:?}");
        assert_eq!(counter(&net.processes[5], "verdicts"), 2);

        net.loss = Box::new(|_, _| 0.0);
        net.run(30_000);
        assert!(net.processes.iter().all(|it| counter(it, "behind_seconds") < 5));
    });
}

#[test]
fn a_short_outage_counts_as_a_refuted_report_and_a_death_as_a_verdict() {
    let net = &mut cluster(1, 4);
    net.loss = Box::new(|from, to| f64::from(from == 3 || to == 3));
    net.run(8_000);
    net.loss = Box::new(|_, _| 0.0);
    net.run(10_000);
    let counts =
        |net: &Cluster| ["refuted_reports", "verdicts"].map(|it| counter(&net.processes[0], it));
    let [refuted, verdicts] = counts(net);
    assert!(refuted > 0 && verdicts == 0, "{refuted}, {verdicts}");
    net.stop(3);
    net.run(VERDICT_MS);
    assert_eq!(counts(net), [refuted, 1]);
}

#[test]
fn a_crash_loop_cuts_nobody_off() {
    let net = &mut cluster(1, 3);
    for id in 10..14 {
        net.processes[2] = Member::new(id, net.now_ms, Config::default(), options(2));
        net.pump(2);
        net.run(4_000);
    }
    net.run(60_000);
    assert_eq!(counter(&net.processes[0], "members_failed"), 4);
    assert!(counter(&net.processes[0], "behind_seconds") < 5);
}

#[test]
fn each_member_that_has_missed_a_rotation_is_named() {
    let net = &mut cluster_with(1, 1, &with_secret(0), |_| {});
    (0..2).for_each(|_| join_with(net, with_secret(1)));
    net.run(1_000);
    let found = problems(&net.processes[0]);
    assert!(found.contains("from 'h1'") && found.contains("from 'h2'"), "{found}");
}
