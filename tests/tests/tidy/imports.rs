//! Checks that the imports of a crate form no cycle, and that the core keeps its layers.
//!
//! A module can import the modules below it. If two modules need each other, they are one idea, or
//! one of them is in the wrong place.

use std::collections::{BTreeMap, BTreeSet};

use proc_macro2::{TokenStream, TokenTree};
use syn::visit::{self, Visit};
use syn::{Attribute, Item, UseTree};

use crate::tidy::files::sources;

/// The names from the root of a crate to a module or an item.
type Path = Vec<String>;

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
fn imports<'a>(files: &[(&'a str, &str)]) -> BTreeMap<&'a str, BTreeSet<&'a str>> {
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

/// Returns a shortest cycle through each file that is on one, as in `a.rs -> b.rs -> a.rs`.
fn cycles(files: &[(&str, &str)]) -> Vec<String> {
    let imports = imports(files);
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

#[test]
fn imports_form_no_cycles() {
    let (sources, mut found) = (sources(), Vec::new());
    for root in ["core/src/", "plasmid/src/", "ffi/src/", "python/src/", "js/src/", "cli/src/"] {
        let files: Vec<_> = sources
            .iter()
            .filter_map(|file| Some((file.name.strip_prefix(root)?, file.text.as_str())))
            .collect();
        assert!(files.len() > 10, "{root} has only {} files", files.len());
        found.extend(cycles(&files).iter().map(|cycle| format!("{root}: {cycle}")));
    }
    assert!(found.is_empty(), "these imports form cycles:\n{}", found.join("\n"));
}

/// Each row has some folders of the core, and the folders and files that they must not import.
const LAYERS: [(&str, &str); 6] = [
    (
        "wire",
        "state maps shared round stream feed persist messages totals visitors data host gossiper",
    ),
    ("state maps shared", "round stream persist messages totals visitors data host gossiper"),
    ("round", "stream feed persist messages totals visitors data host gossiper"),
    ("feed messages", "round stream persist totals host gossiper"),
    ("feed totals", "round stream persist messages host gossiper"),
    ("host data", "gossiper"),
];

#[test]
fn rounds_and_maps_know_no_feature_and_features_know_no_round() {
    let sources = sources();
    let files: Vec<_> = sources
        .iter()
        .filter_map(|file| Some((file.name.strip_prefix("core/src/")?, file.text.as_str())))
        .collect();
    let is_in = |folders: &str, file: &str| {
        folders.split(' ').any(|folder| file.split(['/', '.']).next() == Some(folder))
    };
    let (imports, mut wrong) = (imports(&files), Vec::new());
    for (folders, banned) in LAYERS {
        for folder in folders.split(' ').chain(banned.split(' ')) {
            assert!(imports.keys().any(|file| is_in(folder, file)), "there is no {folder}");
        }
        for (file, used) in imports.iter().filter(|(file, _)| is_in(folders, file)) {
            let used = used.iter().filter(|other| is_in(banned, other));
            wrong.extend(used.map(|other| format!("{file} imports {other}")));
        }
    }
    assert!(wrong.is_empty(), "let the host pass this on:\n{}", wrong.join("\n"));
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
            let found = cycles(&[("a.rs", parent), ("a/b.rs", child), ("c.rs", "")]);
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
    assert_eq!(cycles(&[("a.rs", "use b::f;"), ("a/b.rs", child)]), [""; 0]);
}
