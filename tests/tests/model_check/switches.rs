//! Disables single rules of a model, to show that they are needed.

use std::fmt::{Debug, Display};
use std::path::Path;
use std::{env, fs};

use crate::search::{Model, explore};

/// Defines an enum of rules. Each has one line of documentation, which `Display` prints.
macro_rules! rules {
    (enum $name:ident { $(#[doc = $text:literal] $rule:ident,)* }) => {
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub(crate) enum $name { $(#[doc = $text] $rule,)* }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(match self { $($name::$rule => $text.trim(),)* })
            }
        }
    };
}
pub(crate) use rules;

/// The enabled rules of a model.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Switches<R: 'static> {
    missing: &'static [R],
}

impl<R: PartialEq> Switches<R> {
    pub(crate) const ALL: Self = Switches { missing: &[] };

    pub(crate) fn without(missing: &'static [R]) -> Self {
        Switches { missing }
    }

    pub(crate) fn has_all(self) -> bool {
        self.missing.is_empty()
    }

    pub(crate) fn has(self, rule: R) -> bool {
        !self.lacks(rule)
    }

    pub(crate) fn lacks(self, rule: R) -> bool {
        self.missing.contains(&rule)
    }
}

/// Searches from `start`, which lacks the rules `missing`. Asserts that there is a violation whose
/// message starts with `why`, and that its trace matches a file in `tests/counterexamples/`.
///
/// The file is named after `prefix` and the first rule. `UPDATE=1` rewrites it.
pub(crate) fn assert_needed(
    missing: &[impl Debug + Display],
    start: impl Model,
    prefix: &str,
    why: &str,
) {
    let Err(trace) = explore(start) else { panic!("there is no violation without {missing:?}") };
    assert!(trace.contains(&format!("violation: {why}")), "without {missing:?}:\n{trace}");
    let mut text = String::from("# A shortest counterexample without these rules:\n");
    text.extend(missing.iter().map(|rule| format!("#   {rule}\n")));
    text += &format!("# README.md explains the notation.\n\n{trace}\n");

    let name = snake_case(&format!("{prefix}{:?}", missing[0]));
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("counterexamples/{name}.txt"));
    if env::var_os("UPDATE").is_some() {
        fs::write(&path, &text).expect("the directory is writable");
    }
    let expected = fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(expected, text, "{} differs; UPDATE=1 rewrites it", path.display());
}

fn snake_case(name: &str) -> String {
    let mut words = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push('_');
        }
        words.push(letter.to_ascii_lowercase());
    }
    words
}
