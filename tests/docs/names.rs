//! Checks that the tests which the security guide and `asvs.tsv` cite as evidence exist.

use std::collections::BTreeSet;
use std::path::Path;

use crate::pages::repository;

/// Appends the text of all Rust files below `dir` to `all`.
fn sources(dir: &Path, all: &mut String) {
    for entry in std::fs::read_dir(dir).expect("readable").map(|entry| entry.expect("readable")) {
        let path = entry.path();
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type().expect("readable").is_dir()
            && !matches!(name.as_str(), "target" | "node_modules")
            && !name.starts_with('.')
        {
            sources(&path, all);
        } else if path.extension().is_some_and(|end| end == "rs") {
            *all += &std::fs::read_to_string(path).expect("readable");
        }
    }
}

fn assert_tests_exist(names: &BTreeSet<&str>) {
    let mut all = String::new();
    sources(&repository(""), &mut all);
    let missing: Vec<_> = names.iter().filter(|name| !all.contains(&format!("fn {name}("))).collect();
    assert!(!names.is_empty() && missing.is_empty(), "{missing:?}");
}

#[test]
fn the_security_guide_names_existing_tests() {
    let guide = std::fs::read_to_string(repository("docs/operations/security.md")).expect("readable");
    let (_, section) = guide.split_once("## OWASP").expect("the section");
    let section = section.split("\n## ").next().unwrap_or(section);
    assert_tests_exist(&section.split('`').skip(1).step_by(2).filter(|quoted| quoted.contains('_')).collect());
}

#[test]
fn the_asvs_table_names_existing_tests() {
    let mut rows = include_str!("asvs.tsv").lines();
    assert_eq!(rows.next(), Some("requirement\ttopic\tstatus\treason\ttests"));
    let cells = rows.map(|row| row.split('\t').nth(4).unwrap_or_else(|| panic!("too few columns: {row}")));
    assert_tests_exist(&cells.flat_map(str::split_whitespace).filter(|name| *name != "-").collect());
}
