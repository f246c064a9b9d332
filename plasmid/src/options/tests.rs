//! Tests of the table, and of the ways to set its options.

use std::fs;
use std::time::Duration;

use plasmid_core::Limits;

use crate::error::kind::ErrorKind;
use crate::options::settings::Settings;
use crate::options::value::OptionType;
use crate::options::values::{FAILURE_TIMEOUT, Values};

const SECRET: &str = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

fn values(settings: &Settings) -> Values {
    settings.apply(Values::default())
}

fn from_variables(variables: &[(&str, &str)]) -> Result<Values, String> {
    let mut settings = Settings::new();
    settings.read_variables(variables.iter().copied()).map_err(|error| error.to_string())?;
    Ok(values(&settings))
}

/// Reads a secrets file with these contents, and returns the number of secrets.
fn read_secrets_file(test: &str, contents: &[u8]) -> Result<usize, String> {
    let path = std::env::temp_dir().join(format!("plasmid-{test}-{}", std::process::id()));
    fs::write(&path, contents).expect("a file");
    let result = from_variables(&[("PLASMID_SECRETS_FILE", path.to_str().expect("UTF-8"))]);
    fs::remove_file(&path).expect("a file");
    result.map(|values| values.config().secrets.len())
}

#[test]
fn the_error_for_an_unknown_option_lists_all_options() {
    let error = Settings::new().set("keybytes", 1).expect_err("no such option").to_string();
    assert!(error.starts_with("there is no option \"keybytes\"; there are "));
    assert!(Settings::options().iter().all(|option| error.contains(option.name())), "{error}");
}

#[test]
fn every_option_changes_something_of_its_own() {
    let mut seen = Vec::new();
    for option in Settings::options().iter().filter(|option| option.name() != "secrets_file") {
        let text = match option.value_type() {
            OptionType::Flag if option.host_default().or(option.node_default()) == Some("on") => {
                "off"
            }
            OptionType::Flag => "on",
            OptionType::Choice(words) => words[1],
            OptionType::Secrets => SECRET,
            _ => "7",
        };
        let mut settings = Settings::new();
        settings.set_text(option.name(), text).expect("a valid value");
        let result = format!("{:?}", values(&settings));
        assert_ne!(result, format!("{:?}", Values::default()), "{}", option.name());
        assert!(!seen.contains(&result), "{}", option.name());
        seen.push(result);
    }
}

#[test]
fn the_table_has_the_real_defaults() {
    let check = |config: plasmid_core::Config, name, default| {
        let defaults = || Values { config: config.clone(), ..Values::default() };
        let mut settings = Settings::new();
        settings.set_text(name, default).expect(name);
        // A gossiper has other defaults for these, so the values also record that they were set.
        let mut values = Values { evict_after: None, ..settings.apply(defaults()) };
        values.keep_messages_ms.take_if(|ms| *ms == 20_000);
        values.failure_timeout.take_if(|time| *time == FAILURE_TIMEOUT);
        assert_eq!(format!("{values:?}"), format!("{:?}", defaults()));
    };
    for option in Settings::options() {
        option.host_default().inspect(|text| check(Default::default(), option.name(), *text));
        #[cfg(feature = "node")]
        option
            .node_default()
            .inspect(|text| check(crate::NodeOptions::default().config, option.name(), *text));
    }
    let limits = Settings::options().iter().filter(|option| option.is_limit());
    assert_eq!(limits.count(), format!("{:?}", Limits::default()).matches(": ").count());
}

#[test]
fn an_invalid_choice_changes_nothing() {
    let mut settings = Settings::new();
    let error = settings.set("digests", 3).expect_err("there are three kinds").to_string();
    assert_eq!(error, "digests is 3, but must be 0 (smallest) or 1 (plain) or 2 (sketch)");
    assert!(settings.get("digests").is_none());
}

#[test]
fn variables_are_read_as_people_type_them() {
    let values = from_variables(&[
        ("PLASMID_CLUSTER", "shop\r"),
        ("PLASMID_SEEDS", " a.example, file:/etc/seeds ,\r\n10.0.0.7:9000,"),
        ("PLASMID_SECRETS", &format!("{SECRET}, {SECRET}\n")),
        ("PLASMID_LISTEN", "none"),
        ("PLASMID_HISTORY", "False "),
        ("PLASMID_EVICT_AFTER_MS", "1h 30m"),
        ("PLASMID_TOMBSTONE_AGE_MS", "1_000"),
        ("PLASMID_VALUE_BYTES", "4 MiB"),
        ("PLASMID_PATH", "\r"),
        ("PLASMID_PORT", "tcp://10.0.0.1:7527"),
    ])
    .expect("valid variables");
    let config = values.config();
    assert_eq!((&config.cluster[..], config.secrets.len()), (&b"shop"[..], 2));
    assert_eq!(values.seeds, ["a.example", "file:/etc/seeds", "10.0.0.7:9000"]);
    assert_eq!((values.listen.as_deref(), values.path), (Some(""), None));
    assert_eq!((config.state.history, config.limits.value_bytes), (false, 4 << 20));
    assert_eq!(config.evict_after, Some(Duration::from_secs(5400)));
    assert_eq!(config.tombstone_age, Some(Duration::from_secs(1)));
}

#[test]
fn an_invalid_variable_is_named() {
    for (name, value, expected) in [
        ("PLASMID_VALUE_BYTES", "4MB", "PLASMID_VALUE_BYTES: value_bytes is \"4MB\", but must be"),
        ("PLASMID_DEPARTED", "1KiB", "but must be a whole number"),
        ("PLASMID_STATE_BYTES", "99999999999GiB", "but must be a number of bytes"),
        ("PLASMID_EVICT_AFTER_MS", "-1", "but must be a number of milliseconds"),
        ("PLASMID_EVICT_AFTER_MS", "10M", "but must be a number of milliseconds"),
        ("PLASMID_HISTORY", "maybe", "but must be on or off"),
        ("PLASMID_ORDERING", "wide", "but must be depth or breadth"),
        ("PLASMID_SECRETS", ",", "PLASMID_SECRETS: the list has no secret"),
        ("PLASMID_SECRETS", &format!("{SECRET},hunter2"), "PLASMID_SECRETS: secret 2 is invalid"),
        ("PLASMID_SECRET", SECRET, "PLASMID_SECRET is not an option: set PLASMID_SECRETS"),
        ("PLASMID_SEED", "a", "set PLASMID_SEEDS"),
        ("PLASMID_DATADIR", "a", "set PLASMID_DATA_DIR"),
        ("PLASMID_EVICT_AFTER", "1h", "set PLASMID_EVICT_AFTER_MS"),
    ] {
        let error = from_variables(&[(name, value)]).expect_err(name);
        assert!(error.contains(expected), "{error}");
        assert!(!error.contains(SECRET) && !error.contains("hunter2"), "{error}");
    }
    let both = from_variables(&[("PLASMID_SECRETS", SECRET), ("PLASMID_SECRETS_FILE", "a")]);
    assert!(both.expect_err("two sources").contains("both set"));
}

#[test]
fn variables_override_the_program_or_change_nothing() {
    let mut settings = Settings::new();
    settings.set("cluster", "shop").expect("a name");
    settings.set("id", "web").expect("an id");
    let invalid = [("PLASMID_CLUSTER", "other"), ("PLASMID_KEY_BYTES", "many")];
    settings.read_variables(invalid).expect_err("not a number");
    settings.read_variables([("PLASMID_CLUSTER", ""), ("PLASMID_ID", "job")]).expect("valid");
    let values = values(&settings);
    assert_eq!((values.config().cluster, values.id), (b"shop".into(), Some(b"job".into())));
}

#[test]
fn a_secrets_file_is_read_as_editors_save_it() {
    let text = format!("\u{feff}# new\r\n{SECRET}\r\n\r\n  {SECRET}  ");
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(read_secrets_file("editors", text.as_bytes()), Ok(2));
    assert_eq!(read_secrets_file("editors", &utf16), Ok(2));
    assert_eq!(read_secrets_file("editors", &[[0xf7, b'\n']; 16].concat()), Ok(1));
}

#[test]
fn an_unusable_secrets_file_is_an_error() {
    for (contents, expected) in [
        ("\n# none yet\n".to_owned(), "has no secret"),
        (format!("{SECRET}\nshort\n"), "is invalid in line 2"),
        ("#".repeat(65_537), "larger than 64 KiB"),
    ] {
        let error = read_secrets_file("unusable", contents.as_bytes()).expect_err(expected);
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn a_host_refuses_the_options_of_nodes() {
    let mut settings = Settings::new();
    settings.set("data_dir", "flags").expect("a path");
    let error = settings.create_host("a").expect_err("not a node");
    assert_eq!(error.kind(), ErrorKind::InvalidArgument);
    assert_eq!(error.to_string(), "only a node has the option data_dir");
}
