//! Checks that plasmid.h is up to date and documented, and that both headers compile.

use std::process::Command;

use crate::generate;
use crate::toolchain::{
    CPP17, Language, check_generated, compile, compiler, error_of, read, repository, run,
};

/// The first functions of plasmid.h, in their order.
const FIRST_FUNCTIONS: [&str; 18] = [
    "plasmid_host_new",
    "plasmid_host_free",
    "plasmid_host_set",
    "plasmid_host_delete",
    "plasmid_host_get",
    "plasmid_host_get_from",
    "plasmid_host_initiate",
    "plasmid_host_receive",
    "plasmid_host_tick",
    "plasmid_gossiper_new",
    "plasmid_gossiper_free",
    "plasmid_gossiper_add_seed",
    "plasmid_gossiper_remove_seed",
    "plasmid_gossiper_receive",
    "plasmid_gossiper_transmit",
    "plasmid_gossiper_timeout",
    "plasmid_gossiper_is_ready",
    "plasmid_gossiper_has_left",
];

const C: [&str; 4] = ["c99", "c11", "c17", "c2x"];
const CPP: [&str; 3] = ["c++17", "c++20", "c++2b"];
/// The oldest C++ standard that plasmid.h supports. plasmid.hpp needs C++17.
const OLDEST_CPP: &str = "c++11";

#[test]
fn header_is_generated_from_the_sources() {
    check_generated("include/plasmid.h", &generate::header());
}

#[test]
fn everything_in_the_header_has_a_comment() {
    let text = read("include/plasmid.h");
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
fn the_header_starts_with_hosts_buffers_and_the_gossiper() {
    let text = read("include/plasmid.h");
    let declared = text.split("PLASMID_API").skip_while(|part| !part.contains("- Start here -"));
    let names: Vec<&str> = declared
        .skip(1)
        .filter_map(|part| part.split_once('(')?.0.rsplit([' ', '*', '\n']).next())
        .collect();
    assert_eq!(names[..FIRST_FUNCTIONS.len()], FIRST_FUNCTIONS);
    let start = text.lines().skip_while(|line| !line.contains("- Start here -"));
    assert!(start.take(66).any(|line| line.contains(" plasmid_host_new(")));
}

#[test]
fn the_header_opens_with_a_dozen_functions_for_each_way() {
    let text = read("include/plasmid.h");
    let (opening, declarations) = text.split_once("*/").expect("a comment");
    for way in ["A node:", "A gossiper:", "A plain host:"] {
        let list = opening.split("\n *\n").find(|part| part.contains(way)).expect(way);
        let words = list.split([' ', ',']);
        let names: Vec<&str> = words.filter(|word| word.starts_with("plasmid_")).collect();
        assert_eq!(names.len(), 12, "{way}");
        for name in names {
            assert!(declarations.contains(&format!(" {name}(")), "{name} does not exist");
        }
    }
}

#[test]
fn the_headers_name_only_files_that_exist() {
    let text = read("include/plasmid.h") + &read("include/plasmid.hpp");
    let words = text.split_whitespace().map(|word| word.trim_end_matches(['.', ',']));
    let paths = words.filter(|word| word.starts_with("docs/") || word.starts_with("examples/"));
    let missing: Vec<&str> = paths.filter(|path| !repository().join(path).exists()).collect();
    assert!(missing.is_empty(), "{missing:?}");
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
#[ignore = "needs MinGW"]
fn both_headers_compile_for_windows() {
    const MINGW: &str = "x86_64-w64-mingw32-gcc";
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

#[test]
fn an_older_standard_gets_one_error_that_names_cpp17() {
    let mut command = compiler(Language::Cpp("c++14"));
    let error =
        error_of(command.arg("-fsyntax-only").arg(repository().join("include/plasmid.hpp")));
    assert!(error.matches("error: ").count() == 1 && error.contains("needs C++17"), "{error}");
}

#[test]
fn plasmid_hpp_compiles_after_the_usual_macros_and_keeps_them() {
    let xlib = "Status Bool True False None Always Success Above Below Complex Expose";
    let windows = "min(a,b) max(a,b) interface near far small IN OUT ERROR DELETE GetMessage";
    let qt = "signals slots emit foreach forever";
    let others = "check(a) verify(a) require(a,b) timeout(a) major(a) minor(a) linux unix";
    // The standard headers come first, because they have their own rules for such macros.
    let mut source = read("ffi/cpp/prelude.hpp").replace("#pragma once", "");
    source = source.replace("#include \"plasmid.h\"", "");
    for name in [xlib, windows, qt, others].join(" ").split(' ') {
        source += &format!("#define {name} @\n");
    }
    source += "#include \"plasmid.hpp\"\n";
    source += "#if !defined(Status) || !defined(check) || !defined(timeout)\n#error lost\n#endif\n";
    compile("macros", CPP17, &source);
}
