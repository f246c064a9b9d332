//! Checks the tables of the guide that come from the code. `UPDATE=1` rewrites them.

use plasmid::{Node, OptionInfo, OptionType, Settings};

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
    let only = match (option.is_for_host(), option.is_for_node()) {
        (false, _) => " (nodes)",
        (_, false) => " (hosts)",
        _ => "",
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

#[test]
fn the_guide_lists_every_metric() {
    let node = Node::builder(format!("tidy-{}", std::process::id())).listen("").start();
    let node = node.expect("a node");
    let (metrics, mut counters) = (node.metrics(), node.counters().into_iter());
    let row = |metric: &str| {
        let mut lines = metric.lines();
        let (name, help) = lines.next().and_then(|line| line.split_once(' ')).expect("a help text");
        let series: Vec<&str> = lines.skip(1).collect();
        let label = series[0].split(['{', '=']).nth(1).map(|label| format!("{{{label}}}"));
        let names: Vec<&str> = counters.by_ref().take(series.len()).map(|(name, _)| name).collect();
        format!("| `{name}{}` | `{}` | {help} |", label.unwrap_or_default(), names.join("`, `"))
    };
    let head = "| Metric | Names in `stats()` | Meaning |";
    check_table("docs/reference/monitoring.md", head, metrics.split("# HELP ").skip(1).map(row));
}
