//! Generates include/plasmid_cdef.h and go/declarations.h from plasmid.h, and checks them.

use std::process::Command;

use crate::generate;
use crate::toolchain::{C99, check_generated, compile, compiler, prefix, repository, run};

const INTRODUCTION: &str = "\
/*
 * The declarations of plasmid.h for loaders without a preprocessor, such as LuaJIT's `ffi.cdef`.
 * plasmid.h documents them.
 *
 * `PLASMID_ALL` is missing, because an enumerator has only 32 bits. In LuaJIT, write `-1ULL`.
 *
 * Generated from plasmid.h. To update it: `UPDATE=1 cargo test -p plasmid-ffi`
 */

";

const FOR_GO: &str = "\
/*
 * The declarations of plasmid.h for cgo. They are in this directory, because `go mod vendor` copies
 * no other. Bytes have the type `char`, because cgo refuses some `void` pointers to Go's memory.
 *
 * Generated from plasmid.h. To update it: `UPDATE=1 cargo test -p plasmid-ffi`
 */

#pragma once

#include <stddef.h>
#include <stdint.h>

";

/// Removes the comments and macros of `header`, and turns its constants into enumerators.
fn without_preprocessor(header: &str) -> String {
    let start = header.find("/*\n * ---- Start here").expect("the first section");
    let end = header.rfind("#ifdef __cplusplus").expect("the end of the declarations");
    let parts = header[start..end].split("*/");
    let code: String = parts.filter_map(|part| part.split("/*").next()).collect();
    let mut plain = String::new();
    for line in code.lines() {
        let macros = ["PLASMID_API", "PLASMID_NODISCARD"];
        let line = macros.iter().fold(line, |line, name| match line.strip_prefix(name) {
            Some(rest) => rest.trim_start(),
            None => line,
        });
        match line.strip_prefix("#define ").and_then(|rest| rest.split_once(' ')) {
            Some((name, _)) if name.contains('(') || name == "PLASMID_ALL" => {}
            Some((name, value)) => plain.extend(["enum { ", name, " = ", value, " };\n"]),
            None if line.trim().is_empty() => {}
            None => plain.extend([line, "\n"]),
        }
    }
    plain
}

/// The statements of a header after preprocessing, without attributes and white space.
fn statements(header: &str) -> Vec<String> {
    let output = run(compiler(C99)
        .args(["-E", "-P", "-w", "-D__attribute__(x)="])
        .arg(repository().join("include").join(header)));
    let code: String = String::from_utf8_lossy(&output.stdout).split_whitespace().collect();
    code.split_terminator(';').map(str::to_owned).collect()
}

#[test]
fn the_plain_header_is_generated_and_agrees_with_plasmid_h() {
    let generated = INTRODUCTION.to_owned() + &without_preprocessor(&generate::header());
    check_generated("include/plasmid_cdef.h", &generated);
    if std::env::var_os("UPDATE").is_some() {
        // Another test may be rewriting plasmid.h.
        return;
    }
    assert!(!generated.contains('#'));
    let source = "#include <stddef.h>\n#include <stdint.h>\n#include \"plasmid_cdef.h\"\n";
    compile("plain", C99, source);

    // The compiler sees the same types and functions in both, in the same order.
    let mut plain = statements("plasmid_cdef.h");
    plain.retain(|statement| !statement.starts_with("enum{"));
    assert!(plain.len() > 200, "only {} statements were found", plain.len());
    assert!(statements("plasmid.h").windows(plain.len()).any(|part| part == plain));
}

#[test]
#[ignore = "needs LuaJIT"]
fn luajit_loads_the_plain_header() {
    run(Command::new("luajit")
        .args([repository().join("tests/c/cdef.lua"), repository().join("include")])
        .env("LD_LIBRARY_PATH", prefix().join("lib")));
}

#[test]
#[ignore = "needs PHP"]
fn php_reads_slices_as_the_header_advises() {
    run(Command::new("php")
        .args([repository().join("tests/c/slices.php"), repository().join("include")])
        .env("LD_LIBRARY_PATH", prefix().join("lib")));
}

#[test]
fn the_declarations_for_go_are_generated() {
    let declarations = without_preprocessor(&generate::header()).replace("void *", "char *");
    check_generated("go/declarations.h", &(FOR_GO.to_owned() + &declarations));
}
