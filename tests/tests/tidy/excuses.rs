//! The list of the cases in which a checker accepts wrong or lost data.

use super::files::{read, sources};

/// The first two cells of each row of the table in a document.
fn rows(document: &str) -> Vec<(String, String)> {
    let text = read(document);
    let rows = text.lines().filter(|line| line.starts_with('|')).skip(2);
    let cells =
        rows.map(|row| Vec::from_iter(row.split('|').map(|it| it.trim_matches([' ', '`']))));
    cells.map(|cells| (cells[1].to_owned(), cells[2].to_owned())).collect()
}

#[test]
fn each_excuse_is_in_the_list_and_names_a_stated_limit() {
    let mut marked = Vec::new();
    for file in sources().iter().filter(|file| !file.name.ends_with("tidy/excuses.rs")) {
        for rest in file.text.split("Excuse: ").skip(1) {
            let (limit, _) = rest.split_once('.').expect("a sentence");
            marked.push((file.name.clone(), limit.to_owned()));
        }
    }
    let mut listed = rows("tests/EXCUSES.md");
    marked.sort();
    listed.sort();
    assert_eq!(marked, listed);

    let limits = rows("docs/reference/guarantees.md");
    for (file, limit) in listed {
        assert!(limits.iter().any(|(name, _)| *name == limit), "{file}: {limit} is not stated");
    }
}
