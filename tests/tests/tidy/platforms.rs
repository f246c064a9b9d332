//! Checks that each crate keeps the differences between platforms in its module `sys`.

use crate::tidy::files::sources;

/// The public items that exist on one platform only: the file, and the end of the first line.
const EXCEPTIONS: &[(&str, &str)] = &[
    ("plasmid/src/wait/news.rs", "::AsFd for News {"),
    ("plasmid/src/wait/news.rs", "::AsRawFd for News {"),
    ("js/src/lib.rs", "mod node;"),
];

const CRATES: [&str; 4] = ["plasmid", "cli", "python", "js"];

/// Returns the paragraphs of code outside `sys`, without comments, and with their files' names.
fn paragraphs() -> Vec<(String, String)> {
    let mut all = Vec::new();
    for file in sources() {
        let Some((directory, module)) = file.name.split_once("/src/") else { continue };
        if CRATES.contains(&directory) && module != "sys.rs" && !module.starts_with("sys/") {
            let code = file.text.lines().filter(|line| !line.trim_start().starts_with("//"));
            // A test may say on which platforms it cannot run.
            let code = code.filter(|line| !line.contains(", ignore = \""));
            let code = code.collect::<Vec<_>>().join("\n");
            all.extend(code.split("\n\n").map(|text| (file.name.clone(), text.to_owned())));
        }
    }
    all
}

fn words(code: &str) -> impl Iterator<Item = &str> {
    code.split(|c: char| !c.is_alphanumeric() && c != '_')
}

fn names_a_platform(code: &str) -> bool {
    let is_platform =
        |word: &str| ["unix", "windows"].contains(&word) || word.starts_with("target_");
    let has_condition = ["cfg(", "cfg!(", "cfg_attr("].iter().any(|start| {
        // A condition ends with its attribute, or before the next statement or block.
        let mut conditions = code.split(start).skip(1);
        conditions.any(|rest| rest.split([']', ';', '{']).take(1).flat_map(words).any(is_platform))
    });
    let paths = ["nix::", "libc::", "std::os::", "::unix::", "::windows::", "windows_sys::"];
    has_condition || paths.iter().any(|path| code.contains(path))
}

#[test]
fn only_sys_asks_for_the_platform() {
    let mut found = paragraphs();
    found.retain(|(_, code)| names_a_platform(code));
    for (file, item) in EXCEPTIONS {
        let at = found.iter().position(|(name, code)| name == file && code.contains(item));
        found.remove(at.unwrap_or_else(|| panic!("{file} needs no exception for {item}")));
    }
    assert!(found.is_empty(), "move this to the crate's module `sys`: {found:#?}");
}

/// These calls compile for WebAssembly, but panic there. Nodes do not exist on that platform.
#[test]
fn hosts_take_the_time_from_sys() {
    let mut found = paragraphs();
    found.retain(|(name, code)| {
        let uses_std_time = code.split("std::time::").skip(1).any(|rest| {
            let mut names = rest.split(';').take(1).flat_map(words);
            names.any(|name| name == "Instant" || name == "SystemTime")
        });
        uses_std_time
            && name.starts_with("plasmid/")
            && !name.starts_with("plasmid/src/node")
            && !name.ends_with("tests.rs")
    });
    assert!(found.is_empty(), "use `sys::Instant` or `sys::wall_clock`: {found:#?}");
}
