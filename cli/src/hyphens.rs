//! Tells flags from the keys and values that start with a hyphen.

use clap::error::{ContextKind, ContextValue};
use clap::{Arg, ArgMatches, Command};

const TIP: &str = "if this is a key or a value, write '--' before it, and all flags before that";

/// Parses the arguments of this process, or exits.
pub(crate) fn matches(program: Command) -> ArgMatches {
    // `set` takes -5px for a value. Always allowing that would also store a mistyped --flag.
    // A negative number does not count, because it can be the key.
    let has_single_hyphen = std::env::args_os().any(|argument| match argument.as_encoded_bytes() {
        [b'-'] | [b'-', b'-', ..] => false,
        [b'-', rest @ ..] => !is_number(rest),
        _ => false,
    });
    let program = ["set", "broadcast", "send"].iter().fold(program, |program, name| {
        let allow = |value: Arg| value.allow_hyphen_values(has_single_hyphen);
        program.mut_subcommand(name, |command| command.mut_arg("value", allow))
    });
    program.try_get_matches().unwrap_or_else(|mut error| {
        // The tip of clap quotes only a part of the argument: `-- -5` for -5px.
        if error.get(ContextKind::Suggested).is_some_and(|it| it.to_string().contains("'-- ")) {
            error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![TIP.into()]));
        }
        error.exit()
    })
}

/// Whether clap takes these bytes after a hyphen for a number. It refuses -.5 and -1.2.3.
fn is_number(text: &[u8]) -> bool {
    text.first().is_some_and(u8::is_ascii_digit)
        && text.splitn(2, |it| *it == b'.').flatten().all(u8::is_ascii_digit)
}
