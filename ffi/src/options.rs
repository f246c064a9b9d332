//! Setting any option by name, or from the environment.

use std::ffi::c_void;

use crate::boundary::{Input, from_c};
use crate::config::plasmid_config;
use crate::handle::Ref;
use crate::status::plasmid_status;

/// Set an option by name to a number. A flag takes 0 or 1, and a choice takes the position of its
/// word, from 0. Every config setter that takes a number is shorthand for this function.
///
/// Returns `PLASMID_INVALID_ARGUMENT` if the name is unknown or the value is invalid. The error
/// text lists the valid choices.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set(
    config: *mut plasmid_config,
    name: *const c_void,
    name_len: usize,
    value: u64,
) -> plasmid_status {
    from_c!(Ref(config), Input(name, name_len));
    config.set(|settings| Ok(settings.set(&String::from_utf8_lossy(name.bytes()?), value)?))
}

/// Set any option by name from text, as it is written in a configuration file or a variable. This
/// replaces the option's earlier value, even if it is a list.
///
/// - A flag is `on` or `off`. `true`, `yes`, `1` and their opposites work too.
/// - A time can have a unit, as in `30s` or `2h`. So can a size, as in `64KiB`.
/// - A list has commas between its items.
/// - With `none` for `listen`, a node does not listen.
///
/// Returns `PLASMID_INVALID_ARGUMENT` if the name is unknown, the text is invalid, or a
/// `secrets_file` cannot be read. The error text gives the reason.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_set_text(
    config: *mut plasmid_config,
    name: *const c_void,
    name_len: usize,
    text: *const c_void,
    text_len: usize,
) -> plasmid_status {
    from_c!(Ref(config), Input(name, name_len), Input(text, text_len));
    config.set(|settings| {
        Ok(settings.set_text(&String::from_utf8_lossy(name.bytes()?), text.os_str()?)?)
    })
}

/// Set each option whose environment variable is set and not empty: `cluster` from
/// `PLASMID_CLUSTER`, `seeds` from `PLASMID_SEEDS`, and so on. Options for tests have no variable.
/// The values have the forms of `plasmid_config_set_text`. Either of `PLASMID_SECRETS` and
/// `PLASMID_SECRETS_FILE` replaces all earlier secrets.
///
/// As with getenv(), no other thread may change the environment during this call.
///
/// Returns `PLASMID_INVALID_ARGUMENT` if a variable is invalid. The error text names it.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn plasmid_config_read_env(config: *mut plasmid_config) -> plasmid_status {
    from_c!(Ref(config));
    config.set(|settings| Ok(settings.read_env()?))
}
