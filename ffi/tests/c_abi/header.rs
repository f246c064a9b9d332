//! Checks that plasmid.h is up to date, and that both headers are documented and compile.

use std::fs;
use std::path::PathBuf;
use std::process::Command;

use crate::generate;
use crate::toolchain::{Language, compile, is_installed, repository, run};

/// The functions under "Start here", sorted by name.
const START_HERE: [&str; 44] = [
    "plasmid_changes_free",
    "plasmid_changes_next",
    "plasmid_config_add_secret",
    "plasmid_config_add_seed",
    "plasmid_config_free",
    "plasmid_config_new",
    "plasmid_config_set_cluster",
    "plasmid_config_set_data_dir",
    "plasmid_config_set_path",
    "plasmid_host_changes",
    "plasmid_host_delete",
    "plasmid_host_error",
    "plasmid_host_free",
    "plasmid_host_get",
    "plasmid_host_get_from",
    "plasmid_host_get_from_alive",
    "plasmid_host_get_from_all",
    "plasmid_host_set",
    "plasmid_host_set_expiring",
    "plasmid_members_free",
    "plasmid_members_next",
    "plasmid_news_fd",
    "plasmid_news_free",
    "plasmid_news_new",
    "plasmid_news_wait",
    "plasmid_news_wait_uninterrupted",
    "plasmid_news_wake",
    "plasmid_node_close",
    "plasmid_node_error",
    "plasmid_node_free",
    "plasmid_node_from_env",
    "plasmid_node_host",
    "plasmid_node_members",
    "plasmid_node_new",
    "plasmid_node_wait_joined",
    "plasmid_node_wait_ready",
    "plasmid_perror",
    "plasmid_shared_delete",
    "plasmid_shared_get",
    "plasmid_shared_set",
    "plasmid_shared_set_expiring",
    "plasmid_status_name",
    "plasmid_values_free",
    "plasmid_values_next",
];

const C: [&str; 4] = ["c99", "c11", "c17", "c2x"];
const CPP: [&str; 3] = ["c++17", "c++20", "c++2b"];
/// The oldest C++ standard that plasmid.h supports. plasmid.hpp needs C++17.
const OLDEST_CPP: &str = "c++11";

fn header() -> PathBuf {
    repository().join("include/plasmid.h")
}

fn header_text() -> String {
    fs::read_to_string(header()).expect("include/plasmid.h")
}

#[test]
fn header_is_generated_from_the_sources() {
    let generated = generate::header();
    if std::env::var_os("UPDATE").is_some() {
        fs::write(header(), &generated).expect("write the header");
    }
    assert!(
        header_text() == generated,
        "include/plasmid.h is out of date: UPDATE=1 cargo test -p plasmid-ffi"
    );
}

#[test]
fn everything_in_the_header_has_a_comment() {
    let text = header_text();
    let lines: Vec<&str> =
        text.lines().skip_while(|line| !line.contains("- Start here -")).collect();
    let mut documented = 0;
    for (number, line) in lines.iter().enumerate() {
        let is_item = ["PLASMID_API", "typedef ", "#define "].iter().any(|s| line.starts_with(s));
        if is_item {
            let above = number.checked_sub(1).map_or("", |above| lines[above]);
            assert!(above.ends_with("*/"), "{line}");
            documented += 1;
        }
    }
    assert!(documented > 70, "only {documented} items were recognised");
}

#[test]
fn the_header_starts_with_the_most_important_functions() {
    let text = header_text();
    let declared = text.split("PLASMID_API").skip_while(|part| !part.contains("- Start here -"));
    let names: Vec<&str> = declared
        .skip(1)
        .filter_map(|part| part.split_once('(')?.0.rsplit([' ', '*', '\n']).next())
        .collect();
    let mut first = names[..START_HERE.len()].to_vec();
    first.sort_unstable();
    assert_eq!(first, START_HERE);
}

/// Returns the index of the first line of each public declaration in plasmid.hpp, both at namespace
/// level and in classes, structs and enums. Relies on members being indented by two spaces.
fn public_items(lines: &[&str]) -> Vec<usize> {
    let (mut items, mut is_public, mut follows_template) = (Vec::new(), false, false);
    for (number, line) in lines.iter().enumerate() {
        let depth = line.len() - line.trim_start().len();
        match line.trim() {
            "public:" => is_public = true,
            "private:" | "protected:" => is_public = false,
            _ => {}
        }
        // Deeper indentation means a function body, a continuation line or a nested class.
        let is_visible = depth == 0 || (depth == 2 && is_public);
        let is_other = ["/", "}", "#", "namespace ", "inline namespace "]
            .iter()
            .any(|s| line.trim().starts_with(s));
        let is_macro_body =
            line.ends_with('\\') || (number > 0 && lines[number - 1].ends_with('\\'));
        if !is_visible || is_other || is_macro_body || line.is_empty() {
            continue;
        }
        if depth == 0 {
            is_public = ["struct ", "enum "].iter().any(|s| line.starts_with(s));
        }
        // Skip the rvalue overload of a setter, which shares the comment of the lvalue overload.
        if !follows_template && !line.contains("&& {") {
            items.push(number);
        }
        follows_template = line.trim().starts_with("template ")
            || line.trim().starts_with("PLASMID_DEPRECATED(") && line.ends_with(')');
    }
    items
}

#[test]
fn everything_in_the_cpp_header_has_a_comment() {
    let text = fs::read_to_string(repository().join("include/plasmid.hpp")).expect("plasmid.hpp");
    let lines: Vec<&str> = text.lines().collect();
    let items = public_items(&lines);
    for item in &items {
        let above = item.checked_sub(1).map_or("", |above| lines[above].trim());
        assert!(above.starts_with("///"), "{}: {}", item + 1, lines[*item]);
    }
    assert!(items.len() > 70, "only {} items were recognised", items.len());
}

#[test]
fn the_example_in_the_cpp_header_is_the_one_that_runs() {
    let example = fs::read_to_string(repository().join("examples/member.cpp")).expect("example");
    let quoted: String =
        example.lines().map(|line| format!("//   {line}").trim_end().to_owned() + "\n").collect();
    let text = fs::read_to_string(repository().join("include/plasmid.hpp")).expect("plasmid.hpp");
    assert!(text.contains(&quoted), "examples/member.cpp is not in include/plasmid.hpp");
}

#[test]
fn plasmid_h_compiles_alone_and_twice() {
    let source = "#include \"plasmid.h\"\n#include \"plasmid.h\"\nint main(void) { return 0; }\n";
    for standard in C {
        compile(&format!("alone_{standard}"), Language::C(standard), source);
    }
    for standard in CPP.into_iter().chain([OLDEST_CPP]) {
        compile(&format!("alone_{standard}"), Language::Cpp(standard), source);
    }
}

/// windows.h comes first, because its macros, such as `min` and `DELETE`, can break a header.
#[test]
fn both_headers_compile_for_windows() {
    const MINGW: &str = "x86_64-w64-mingw32-gcc";
    if !is_installed(MINGW) {
        return;
    }
    for (standard, example) in [("-std=c99", "member.c"), ("-std=c++17", "member.cpp")] {
        run(Command::new(MINGW)
            .args([standard, "-fsyntax-only", "-Wall", "-Wextra", "-Wpedantic", "-Werror"])
            .args(["-DWIN32_LEAN_AND_MEAN", "-include", "windows.h", "-I", "include"])
            .arg(format!("examples/{example}"))
            .current_dir(repository()));
    }
}

#[test]
fn plasmid_hpp_compiles_alone_and_twice() {
    let source = "#include \"plasmid.hpp\"\n#include \"plasmid.hpp\"\nint main() { return 0; }\n";
    for standard in CPP {
        compile(&format!("alone_hpp_{standard}"), Language::Cpp(standard), source);
    }
}
