//! Checks the tables of the guide that come from the code. `UPDATE=1` rewrites them.

use plasmid::{Gossiper, GossiperConfig, Node, OptionInfo, OptionType, Settings};

use crate::tidy::files::{assert_current, read};

const OPTIONS: &str = "docs/reference/options.md";

/// Checks that the table which starts with the line `head` in the document `name` has these rows.
fn check_table(name: &str, head: &str, rows: impl Iterator<Item = String>) {
    let text = read(name);
    let (before, rest) = text.split_once(&format!("{head}\n")).expect(head);
    let after = rest.find("\n\n").map_or("", |end| &rest[end + 1..]);
    let rule = "|---".repeat(head.matches('|').count() - 1);
    let rows: String = rows.map(|row| row + "\n").collect();
    assert_current(name, &format!("{before}{head}\n{rule}|\n{rows}{after}"));
}

fn type_of(option: &OptionInfo) -> String {
    match option.value_type() {
        OptionType::Choice(words) => format!("`{}`", words.join("`, `")),
        OptionType::Number if option.name().ends_with("_ms") => "time".to_owned(),
        other => format!("{other:?}").to_lowercase(),
    }
}

fn default_of(option: &OptionInfo) -> String {
    match (option.node_default(), option.host_default()) {
        (Some(node), Some(host)) if node != host => format!("{node} for a node, {host} for a host"),
        (node, host) => node.or(host).unwrap_or_default().to_owned(),
    }
}

fn row(option: &OptionInfo) -> String {
    let only = match (option.is_for_host(), option.is_for_node(), option.is_for_gossiper()) {
        (true, true, _) => "",
        (true, false, _) => " (hosts, gossipers)",
        (false, true, true) => " (nodes, gossipers)",
        (false, true, false) => " (nodes)",
        (false, false, _) => " (gossipers)",
    };
    let (name, text) = (option.name(), option.description());
    format!("| `{name}`{only} | {} | {} | {text} |", type_of(option), default_of(option))
}

#[test]
fn the_guide_lists_every_option() {
    let others = || Settings::options().iter().filter(|option| !option.is_limit());
    let normal = others().filter(|option| !option.is_for_tests()).map(row);
    check_table(OPTIONS, "| Option | Type | Default | Effect |", normal);
    let for_tests = others().filter(|option| option.is_for_tests()).map(row);
    check_table(OPTIONS, "| Option for tests | Type | Default | Effect |", for_tests);
}

#[test]
fn the_guide_lists_every_limit_with_its_default() {
    let limits = Settings::options().iter().filter(|option| option.is_limit());
    let row = |limit: &OptionInfo| {
        format!("| `{}` | {} | {} |", limit.name(), default_of(limit), limit.description())
    };
    check_table(OPTIONS, "| Limit | Default | What it bounds |", limits.map(row));
}

/// Returns the cells of the row for each metric: its name with its label, its counters and its
/// help.
fn metric_rows(metrics: &str, counters: Vec<(&str, u64)>) -> Vec<[String; 3]> {
    let mut counters = counters.into_iter();
    let row = |metric: &str| {
        let mut lines = metric.lines();
        let (name, help) = lines.next().and_then(|line| line.split_once(' ')).expect("a help text");
        let series: Vec<&str> = lines.skip(1).collect();
        let label = series[0].split(['{', '=']).nth(1).map(|label| format!("{{{label}}}"));
        let names: Vec<&str> = counters.by_ref().take(series.len()).map(|(name, _)| name).collect();
        [format!("{name}{}", label.unwrap_or_default()), names.join("`, `"), help.into()]
    };
    metrics.split("# HELP ").skip(1).map(row).collect()
}

#[test]
fn the_guide_lists_every_metric() {
    let node = Node::builder(format!("tidy-{}", std::process::id())).listen("").start();
    let node = node.expect("a node");
    let of_nodes = metric_rows(&node.metrics(), node.counters());
    let host = Settings::new().create_host("a").expect("a host");
    let gossiper = Gossiper::new(&host, GossiperConfig::new("a")).expect("a gossiper");
    let counters = gossiper.counters().expect("an open host");
    let of_gossipers = metric_rows(&gossiper.metrics().expect("an open host"), counters);

    let row = |cells: &[String; 3]| {
        let only = match (of_nodes.contains(cells), of_gossipers.contains(cells)) {
            (true, true) => "",
            (true, false) => " (nodes)",
            (false, _) => " (gossipers)",
        };
        let [name, counters, help] = cells;
        format!("| `{name}`{only} | `{counters}` | {help} |")
    };
    let all = of_nodes.iter().chain(of_gossipers.iter().filter(|it| !of_nodes.contains(it)));
    let head = "| Metric | Names in `counters()` | Meaning |";
    check_table("docs/reference/monitoring.md", head, all.map(row));
}
