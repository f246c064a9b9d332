//! Checks that neither files nor folders import in a cycle, and that two crates keep their layers.
//!
//! A module can import the modules below it. If two modules need each other, they are one idea, or
//! one of them is in the wrong place.

use std::collections::{BTreeMap, BTreeSet};

use proc_macro2::{TokenStream, TokenTree};
use syn::visit::{self, Visit};
use syn::{Attribute, Item, UseTree};

use crate::tidy::files::{File, read, sources};

/// The names from the root of a crate to a module or an item.
type Path = Vec<String>;

/// The files or folders that each one imports.
type Imports<'a> = BTreeMap<&'a str, BTreeSet<&'a str>>;

/// Collects the paths that the code of one file names, without its unit tests.
struct Names {
    /// The module in which the visitor is.
    module: Path,
    found: BTreeSet<Path>,
}

impl Names {
    /// Adds a path as the current module spells it. The path of another crate becomes one below
    /// the current module, where no file has its name.
    fn add(&mut self, spelled: &[String]) {
        let mut path = self.module.clone();
        for name in spelled {
            match name.as_str() {
                "crate" => path.clear(),
                "super" => drop(path.pop()),
                "self" => {}
                _ => path.push(name.clone()),
            }
        }
        self.found.insert(path);
    }

    fn add_tree(&mut self, prefix: &[String], tree: &UseTree) {
        let with = |name: &syn::Ident| [prefix, &[name.to_string()]].concat();
        match tree {
            UseTree::Path(path) => self.add_tree(&with(&path.ident), &path.tree),
            UseTree::Name(name) => self.add(&with(&name.ident)),
            UseTree::Rename(name) => self.add(&with(&name.ident)),
            UseTree::Glob(_) => self.add(prefix),
            UseTree::Group(group) => group.items.iter().for_each(|one| self.add_tree(prefix, one)),
        }
    }

    /// Adds the paths among the arguments of a macro, which are not parsed.
    fn add_tokens(&mut self, tokens: TokenStream) {
        let (mut path, mut colons) = (Path::new(), 0);
        for token in tokens {
            match token {
                TokenTree::Punct(mark) if mark.as_char() == ':' => {
                    colons += 1;
                    continue;
                }
                TokenTree::Ident(name) if colons == 2 => {
                    path.push(name.to_string());
                    self.add(&path);
                }
                TokenTree::Ident(name) => path = vec![name.to_string()],
                TokenTree::Group(group) => self.add_tokens(group.stream()),
                _ => {}
            }
            colons = 0;
        }
    }
}

fn is_only_for_tests(attributes: &[Attribute]) -> bool {
    let mut lists = attributes.iter().filter_map(|attribute| attribute.meta.require_list().ok());
    lists.any(|list| list.path.is_ident("cfg") && list.tokens.to_string() == "test")
}

impl Visit<'_> for Names {
    fn visit_item(&mut self, item: &Item) {
        match item {
            Item::Use(import) if !is_only_for_tests(&import.attrs) => {
                self.add_tree(&[], &import.tree);
            }
            Item::Mod(module) if !is_only_for_tests(&module.attrs) => {
                self.module.push(module.ident.to_string());
                visit::visit_item_mod(self, module);
                self.module.pop();
            }
            Item::Use(_) | Item::Mod(_) => {}
            _ => visit::visit_item(self, item),
        }
    }

    fn visit_path(&mut self, path: &syn::Path) {
        // A single name is a variable, or something that an import has named.
        if path.segments.len() > 1 {
            self.add(&path.segments.iter().map(|one| one.ident.to_string()).collect::<Path>());
        }
        visit::visit_path(self, path);
    }

    fn visit_macro(&mut self, call: &syn::Macro) {
        self.visit_path(&call.path);
        self.add_tokens(call.tokens.clone());
    }

    /// `pub(in crate::node)` imports nothing.
    fn visit_visibility(&mut self, _: &syn::Visibility) {}
}

/// Returns the other files that each file imports. A file is its name below `src/`, and its text.
fn imports<'a>(files: &[(&'a str, &str)]) -> Imports<'a> {
    let module = |name: &str| -> Path {
        match name {
            "lib.rs" | "main.rs" => Path::new(),
            _ => name.trim_end_matches(".rs").split('/').map(str::to_owned).collect(),
        }
    };
    let modules: BTreeMap<Path, &str> = files.iter().map(|one| (module(one.0), one.0)).collect();
    // The file that defines a path has the longest part of it that is a module.
    let file_of = |path: &Path| (0..=path.len()).rev().find_map(|end| modules.get(&path[..end]));
    let imports_of = |&(name, text): &(&'a str, &str)| {
        let mut names = Names { module: module(name), found: BTreeSet::new() };
        names.visit_file(&syn::parse_file(text).unwrap_or_else(|error| panic!("{name}: {error}")));
        let used = names.found.iter().filter_map(file_of).copied();
        (name, used.filter(|other| *other != name).collect())
    };
    files.iter().map(imports_of).collect()
}

/// Returns a shortest cycle through each file or folder that is on one, as in `a -> b -> a`.
fn cycles(imports: &Imports<'_>) -> Vec<String> {
    let cycle_through = |start: &str| {
        let (mut seen, mut routes) = (BTreeSet::new(), vec![vec![start]]);
        while !routes.is_empty() {
            for route in std::mem::take(&mut routes) {
                for &used in &imports[route[route.len() - 1]] {
                    let longer = [&route[..], &[used]].concat();
                    if used == start {
                        return Some(longer.join(" -> "));
                    }
                    routes.extend(seen.insert(used).then_some(longer));
                }
            }
        }
        None
    };
    imports.keys().filter_map(|start| cycle_through(start)).collect()
}

/// Returns the imports between sibling folders, at any depth. The folder `a` has `a.rs` and `a/`.
fn between_folders<'a>(files: &Imports<'a>) -> Imports<'a> {
    let folders = |file: &'a str| file.match_indices(['/', '.']).map(|(end, _)| &file[..end]);
    let mut found = Imports::new();
    for (file, used) in files {
        for other in used {
            if let Some((from, to)) = folders(file).zip(folders(other)).find(|(a, b)| a != b) {
                found.entry(from).or_default().insert(to);
                found.entry(to).or_default();
            }
        }
    }
    found
}

fn imports_below<'a>(root: &str, sources: &'a [File]) -> Imports<'a> {
    let below = |file: &'a File| Some((file.name.strip_prefix(root)?, file.text.as_str()));
    let files: Vec<_> = sources.iter().filter_map(below).collect();
    assert!(files.len() > 10, "{root} has only {} files", files.len());
    imports(&files)
}

/// Unit tests and the simulation may use the layers above the code that they test.
fn without_tests(mut files: Imports<'_>) -> Imports<'_> {
    files.retain(|file, _| !file.ends_with("tests.rs") && !file.starts_with("node/simulation"));
    files
}

#[test]
fn imports_form_no_cycles() {
    let (sources, mut found) = (sources(), Vec::new());
    for root in ["core/src/", "plasmid/src/", "ffi/src/", "python/src/", "js/src/", "cli/src/"] {
        let files = imports_below(root, &sources);
        let mut all = cycles(&files);
        all.extend(cycles(&between_folders(&without_tests(files))));
        found.extend(all.iter().map(|cycle| format!("{root}: {cycle}")));
    }
    assert!(found.is_empty(), "these imports form cycles:\n{}", found.join("\n"));
}

/// Returns the row of each module below `root`, in its table of ARCHITECTURE.md.
fn rows<'a>(root: &str, page: &'a str) -> BTreeMap<&'a str, usize> {
    let head = format!("| In `{root}` |");
    let table = page.lines().skip_while(|line| !line.starts_with(&head));
    let mut rows = BTreeMap::new();
    for (row, line) in table.skip(2).take_while(|line| !line.is_empty()).enumerate() {
        let cell = line.split('|').nth(1).expect("a row has cells");
        rows.extend(cell.split('`').skip(1).step_by(2).map(|name| (name, row)));
    }
    rows
}

/// Holds the modules below `root` against their table, and returns their imports.
fn check_layers<'a>(root: &str, sources: &'a [File]) -> Imports<'a> {
    let page = read("ARCHITECTURE.md");
    let rows = rows(root, &page);
    let mut folders = between_folders(&without_tests(imports_below(root, sources)));
    folders.retain(|folder, _| !folder.contains('/') && *folder != "lib");
    assert_eq!(
        Vec::from_iter(rows.keys()),
        Vec::from_iter(folders.keys()),
        "the table is outdated"
    );
    for (folder, used) in &folders {
        for other in used {
            assert!(rows[folder] < rows[other], "{folder} imports {other}, which is not below it");
        }
    }
    folders
}

#[test]
fn each_folder_of_the_crate_imports_only_those_below_it() {
    check_layers("plasmid/src/", &sources());
}

#[test]
fn each_folder_of_the_core_imports_only_those_below_it() {
    let sources = sources();
    let folders = check_layers("core/src/", &sources);
    for feature in ["feed", "messages", "totals"] {
        for other in ["round", "records", "control"] {
            assert!(
                !folders[feature].contains(other),
                "let the host connect {feature} and {other}"
            );
        }
    }
}

#[test]
fn folders_can_form_a_cycle_although_their_files_do_not() {
    let (up, down) = (("x/a/one.rs", "use crate::x::b::B;"), ("x/b/two.rs", "use crate::x::a::A;"));
    let files = imports(&[("x/a.rs", ""), ("x/b.rs", ""), up, down]);
    assert_eq!(cycles(&files), [""; 0]);
    assert_eq!(cycles(&between_folders(&files)), ["x/a -> x/b -> x/a", "x/b -> x/a -> x/b"]);
}

#[test]
fn every_way_to_name_a_module_counts() {
    let child_imports_parent = [
        "use crate::a::A;",
        "use super::A;",
        "use super::*;",
        "use crate::{c::{C, D}, a::{self as other}};",
        "#[cfg(test)]\nmod tests;\nuse crate::a::A;",
        "#[cfg(test)]\nuse std::fmt;\nfn f() -> Option<crate::a::A> { None }",
        "fn f() { assert!(crate::a::is_a()); }",
        "mod inner { use super::super::A; }",
    ];
    for parent in ["use crate::a::b::B;", "mod b;\npub use b::B;", "fn f() { self::b::g() }"] {
        for child in child_imports_parent {
            let found = cycles(&imports(&[("a.rs", parent), ("a/b.rs", child), ("c.rs", "")]));
            assert_eq!(found, ["a.rs -> a/b.rs -> a.rs", "a/b.rs -> a.rs -> a/b.rs"], "{child}");
        }
    }
}

#[test]
fn tests_comments_and_visibilities_import_nothing() {
    let child = "/// See [`crate::a::A`].
        pub(in crate::a) fn f() -> &'static str { \"crate::a::A\" }
        #[cfg(test)]
        mod tests { use crate::a::A; }";
    assert_eq!(cycles(&imports(&[("a.rs", "use b::f;"), ("a/b.rs", child)])), [""; 0]);
}
