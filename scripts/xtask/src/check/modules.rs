//! Follows the declarations of modules, to find the Rust files that only tests compile, and those that nothing does.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::source::{lines, test_lines, words};
use crate::tracked::{TextFile, normalised};
use crate::workspace::Workspace;

const UNUSED: &str = "nothing compiles this file; declare it with `mod`, or as a `[[test]]` in its Cargo.toml";

/// When a file is compiled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Compiled {
    Always,
    /// It is declared under `#[cfg(test)]`, or below such a module.
    ForTests,
}

/// The files that the targets of the workspace compile.
pub(super) type Modules = BTreeMap<PathBuf, Compiled>;

/// A file that is compiled, with the folder in which Rust looks for its submodules.
struct Module {
    file: PathBuf,
    folder: PathBuf,
    compiled: Compiled,
}

impl Module {
    /// The root of a target, a `mod.rs` or a file named by `#[path]`, whose submodules lie beside it.
    fn owning_its_folder(file: PathBuf, compiled: Compiled) -> Module {
        Module { folder: file.parent().unwrap_or(&file).to_owned(), file, compiled }
    }
}

/// Follows the declarations of modules from the roots of the targets.
pub(super) fn reached_from<'a>(roots: impl Iterator<Item = &'a PathBuf>, files: &[TextFile]) -> Modules {
    let texts: BTreeMap<&Path, &str> = files.iter().map(|file| (Path::new(&file.path), file.text.as_str())).collect();
    let mut to_visit: Vec<_> = roots.map(|root| Module::owning_its_folder(root.clone(), Compiled::Always)).collect();
    let mut modules = Modules::new();
    while let Some(module) = to_visit.pop() {
        let Some(text) = texts.get(module.file.as_path()) else { continue };
        let is_known =
            modules.get(&module.file).is_some_and(|known| [Compiled::Always, module.compiled].contains(known));
        if !is_known {
            to_visit.extend(submodules(&module, text));
            modules.insert(module.file, module.compiled);
        }
    }
    modules
}

/// Returns a finding for each file in a crate of the workspace that nothing compiles. Cargo says nothing about such a
/// file, so its tests would never run.
pub(super) fn unused(files: &[TextFile], modules: &Modules, workspace: &Workspace) -> Vec<String> {
    let crates: BTreeSet<&Path> =
        files.iter().filter_map(|file| file.path.strip_suffix("/Cargo.toml")).map(Path::new).collect();
    let is_in_workspace = |file: &Path| {
        let own_crate = file.ancestors().find(|folder| crates.contains(folder));
        workspace.members.iter().any(|member| own_crate == Some(Path::new(&member.folder)))
    };

    let rust = files.iter().filter(|file| file.path.ends_with(".rs")).map(|file| Path::new(&file.path));
    let unused = rust.filter(|file| !modules.contains_key(*file) && is_in_workspace(file));
    unused.map(|file| format!("{}:1: {UNUSED}", file.display())).collect()
}

/// Returns each place where a module that this one declares may be.
fn submodules(parent: &Module, text: &str) -> Vec<Module> {
    let lexed = lines(text);
    let is_for_tests = test_lines(&lexed);
    let mut modules = Vec::new();
    let mut named_path = None;
    for (n, line) in text.lines().enumerate() {
        if lexed[n].code.trim_start().starts_with("#[path") {
            named_path = line.split('"').nth(1);
        }
        let Some(name) = declared_name(&lexed[n].code) else { continue };
        let compiled = if is_for_tests[n] { Compiled::ForTests } else { parent.compiled };
        match named_path.take() {
            Some(path) => {
                let file = normalised(&parent.file.with_file_name(path));
                modules.extend(file.map(|file| Module::owning_its_folder(file, compiled)));
            }
            None => {
                let folder = parent.folder.join(name);
                modules.push(Module::owning_its_folder(folder.join("mod.rs"), compiled));
                modules.push(Module { file: folder.with_extension("rs"), folder, compiled });
            }
        }
    }
    modules
}

/// Reads the name in a line such as `pub(crate) mod name;`.
fn declared_name(code: &str) -> Option<&str> {
    let declaration = code.trim_end().strip_suffix(';')?;
    match words(declaration).collect::<Vec<_>>()[..] {
        [.., "mod", name] | [.., "mod", "r", name] => Some(name),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_files_that_a_root_leads_to_are_compiled() {
        let used = [
            ("a/src/lib.rs", "pub(crate) mod flat;\n// mod commented;\n#[cfg(test)]\nmod nested;"),
            ("a/src/flat.rs", "mod below;\n#[path = \"../shared.rs\"]\nmod named;"),
            ("a/src/flat/below.rs", ""),
            ("a/src/nested/mod.rs", "mod beside;"),
            ("a/src/nested/beside.rs", ""),
            ("a/shared.rs", ""),
        ];
        let unused =
            [("a/src/commented.rs", ""), ("a/src/below.rs", ""), ("a/new/main.rs", "mod b;"), ("a/new/b.rs", "")];
        let file = |(path, text): (&str, &str)| TextFile { path: path.to_owned(), text: text.to_owned() };
        let files: Vec<TextFile> = used.into_iter().chain(unused).map(file).collect();

        let modules = reached_from([PathBuf::from("a/src/lib.rs")].iter(), &files);
        let compiled = |path: &str| if path.contains("nested") { Compiled::ForTests } else { Compiled::Always };
        assert_eq!(modules, used.map(|(path, _)| (PathBuf::from(path), compiled(path))).into());
    }
}
