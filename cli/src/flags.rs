//! The flags that set options of the node. They are generated from the table of options.

use std::ffi::OsString;

use clap::{Arg, ArgAction, ArgMatches, Command, ValueHint, value_parser};
use plasmid::{OptionInfo, OptionType, Settings};

/// The options that a short command needs. It takes the limits from the members.
const COMMON: [&str; 3] = ["cluster", "seeds", "secrets_file"];
const RARE: [&str; 3] = ["accept_unsealed", "compression", "generation_ahead_ms"];

/// The options that have a flag. `secrets` has none, because all users of a machine can see the
/// arguments of a process.
fn options() -> impl Iterator<Item = &'static OptionInfo> {
    let of_nodes = Settings::options().iter().filter(|one| one.is_for_node());
    of_nodes.filter(|one| !one.is_for_tests() && one.name() != "secrets")
}

fn is_for_all_commands(option: &OptionInfo) -> bool {
    COMMON.contains(&option.name()) || RARE.contains(&option.name())
}

fn long_name(option: &OptionInfo) -> String {
    option.name().replace('_', "-")
}

/// Adds the flags to the program. Only `agent` gets those of a long-lived node.
pub(crate) fn add(program: Command) -> Command {
    let (common, agent): (Vec<_>, Vec<_>) = options().partition(|one| is_for_all_commands(one));
    program
        .args(common.into_iter().map(|option| flag(option).global(true)))
        .mut_subcommand("agent", |command| command.args(agent.into_iter().map(flag)))
}

fn flag(option: &'static OptionInfo) -> Arg {
    let name = option.name();
    let summary = option.description().split(". ").next().unwrap_or_default();
    let default = option.node_default().map(|text| format!(" [default: {text}]"));
    let variable = option.variable().unwrap_or_default();
    let details = default.unwrap_or_default() + &format!(" [env: {variable}]");
    let is_common = COMMON.contains(&name) || ["id", "listen", "data_dir"].contains(&name);
    let flag = Arg::new(name)
        .long(long_name(option))
        .value_parser(value_parser!(OsString))
        .help(summary.trim_end_matches('.'))
        .long_help(format!("{}{details}", option.description()))
        .help_heading(if option.is_limit() { "Limits" } else { "Node" })
        .hide_short_help(!is_common);
    match option.value_type() {
        OptionType::Flag => flag
            .value_name("on|off")
            .num_args(0..=1)
            .require_equals(true)
            .default_missing_value("on"),
        OptionType::Choice(words) => flag.value_name(words.join("|")),
        OptionType::List => {
            let singular = long_name(option).trim_end_matches('s').to_owned();
            flag.value_name("LIST").action(ArgAction::Append).visible_alias(singular)
        }
        OptionType::Path => flag.value_name("PATH").value_hint(ValueHint::AnyPath),
        OptionType::Number if name.ends_with("_ms") => {
            flag.value_name("TIME").alias(long_name(option).trim_end_matches("-ms").to_owned())
        }
        OptionType::Number if name.ends_with("_bytes") => flag.value_name("SIZE"),
        OptionType::Number => flag.value_name("COUNT"),
        OptionType::Text if name != "zone" => flag.value_name("ADDRESS"),
        _ => flag.value_name("NAME"),
    }
}

/// Returns the options of the environment, overridden by the flags of a subcommand.
pub(crate) fn settings(matches: &ArgMatches) -> Result<Settings, String> {
    let mut settings = Settings::new();
    settings.read_env().map_err(|error| error.to_string())?;
    for option in options() {
        let Ok(Some(values)) = matches.try_get_many::<OsString>(option.name()) else { continue };
        let text = values.map(OsString::as_os_str).collect::<Vec<_>>().join(",".as_ref());
        if option.name() == "secrets_file" {
            settings.unset("secrets");
        }
        let name_flag = |error| format!("--{}: {error}", long_name(option));
        settings.set_text(option.name(), text).map_err(name_flag)?;
    }
    Ok(settings)
}
