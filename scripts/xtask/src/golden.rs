//! `cargo xtask golden`: updates the expected output of tests and lists the changed files.

use std::collections::BTreeMap;

use crate::args::Args;
use crate::error::Error;
use crate::out::print_line;
use crate::workspace::Workspace;
use crate::{cargo, quick, tracked};

pub(crate) const HELP: &str = "\
Updates the expected output inside tests, then lists the changed files.
Read the diff before you commit it: only commit what you can explain.

Usage: cargo xtask golden [CRATE…]
       cargo xtask golden directory

  CRATE      a package name such as vigil-query; without one, the whole workspace
  directory  regenerates this version's sample data directory in tests/upgrade, which later versions must read
";

/// Runs the tests with UPDATE_EXPECT=1.
pub(crate) fn run(mut args: Args) -> Result<bool, Error> {
    let crates = args.words()?;
    if crates == ["directory"] {
        return make_directory();
    }
    let before = texts()?;
    let workspace = Workspace::read()?;
    let members = match crates.as_slice() {
        [] => workspace.members.iter().filter(|member| member.name != "xtask").collect(),
        _ => crates.iter().map(|word| workspace.find(word)).collect::<Result<Vec<_>, Error>>()?,
    };
    let ok = cargo::succeeds(quick::updating_tests(&workspace, &members)?.env("UPDATE_EXPECT", "1"))?;
    report(&changed(&before, &texts()?));
    Ok(ok)
}

/// Runs the upgrade test in the mode in which it first generates the directory, using the real program.
fn make_directory() -> Result<bool, Error> {
    let workspace = Workspace::read()?;
    let mut command = quick::tests(&workspace, &[workspace.find("tests")?])?;
    cargo::succeeds(command.arg("directories_of_earlier_versions").env("VIGIL_GOLDEN_DIRECTORY", "1"))
}

fn texts() -> Result<BTreeMap<String, String>, Error> {
    Ok(tracked::text_files()?.into_iter().map(|file| (file.path, file.text)).collect())
}

fn changed<'a>(before: &BTreeMap<String, String>, after: &'a BTreeMap<String, String>) -> Vec<&'a str> {
    after.iter().filter(|(path, text)| before.get(*path) != Some(*text)).map(|(path, _)| path.as_str()).collect()
}

fn report(changed: &[&str]) {
    match changed {
        [] => print_line("nothing changed: the tests expect what the code does"),
        _ => print_line("changed; read the diff before you commit it:"),
    }
    changed.iter().for_each(|path| print_line(&format!("  {path}")));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changed_and_new_files_are_named() {
        let texts = |pairs: &[(&str, &str)]| pairs.iter().map(|(a, b)| ((*a).to_owned(), (*b).to_owned())).collect();
        let before: BTreeMap<String, String> = texts(&[("a", "1"), ("b", "1"), ("gone", "1")]);
        let after: BTreeMap<String, String> = texts(&[("a", "1"), ("b", "2"), ("c", "1")]);
        assert_eq!(changed(&before, &after), ["b", "c"]);
    }
}
