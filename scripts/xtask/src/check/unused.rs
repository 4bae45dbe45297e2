//! Finds the Rust files that no target compiles. Cargo says nothing about them, so their tests would never run.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::source::{lines, words};
use crate::tracked::{TextFile, normalised};
use crate::workspace::Workspace;

const UNUSED: &str = "nothing compiles this file; declare it with `mod`, or as a `[[test]]` in its Cargo.toml";

/// A file that is compiled, with the folder in which Rust looks for its submodules.
struct Module {
    file: PathBuf,
    folder: PathBuf,
}

impl Module {
    /// The root of a target, a `mod.rs` or a file named by `#[path]`, whose submodules lie beside it.
    fn owning_its_folder(file: PathBuf) -> Module {
        Module { folder: file.parent().unwrap_or(&file).to_owned(), file }
    }
}

/// Returns a finding for each such file in a crate of the workspace.
pub(super) fn findings(files: &[TextFile], workspace: &Workspace) -> Vec<String> {
    let roots = workspace.members.iter().flat_map(|member| &member.roots);
    let compiled = compiled_from(roots, files);
    let crates: BTreeSet<&Path> =
        files.iter().filter_map(|file| file.path.strip_suffix("/Cargo.toml")).map(Path::new).collect();
    let is_in_workspace = |file: &Path| {
        let own_crate = file.ancestors().find(|folder| crates.contains(folder));
        workspace.members.iter().any(|member| own_crate == Some(Path::new(&member.folder)))
    };

    let rust = files.iter().filter(|file| file.path.ends_with(".rs")).map(|file| Path::new(&file.path));
    let unused = rust.filter(|file| !compiled.contains(*file) && is_in_workspace(file));
    unused.map(|file| format!("{}:1: {UNUSED}", file.display())).collect()
}

/// Follows the declarations of modules from the roots of the targets.
fn compiled_from<'a>(roots: impl Iterator<Item = &'a PathBuf>, files: &[TextFile]) -> BTreeSet<PathBuf> {
    let texts: BTreeMap<&Path, &str> = files.iter().map(|file| (Path::new(&file.path), file.text.as_str())).collect();
    let mut to_visit: Vec<Module> = roots.cloned().map(Module::owning_its_folder).collect();
    let mut compiled = BTreeSet::new();
    while let Some(module) = to_visit.pop() {
        let Some(text) = texts.get(module.file.as_path()) else { continue };
        if compiled.insert(module.file.clone()) {
            to_visit.extend(submodules(&module, text));
        }
    }
    compiled
}

/// Returns each place where a module that this one declares may be.
fn submodules(parent: &Module, text: &str) -> Vec<Module> {
    let mut modules = Vec::new();
    let mut named_path = None;
    for (line, lexed) in text.lines().zip(lines(text)) {
        if lexed.code.trim_start().starts_with("#[path") {
            named_path = line.split('"').nth(1);
        }
        let Some(name) = declared_name(&lexed.code) else { continue };
        match named_path.take() {
            Some(path) => modules.extend(normalised(&parent.file.with_file_name(path)).map(Module::owning_its_folder)),
            None => {
                let folder = parent.folder.join(name);
                modules.push(Module::owning_its_folder(folder.join("mod.rs")));
                modules.push(Module { file: folder.with_extension("rs"), folder });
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

        let compiled = compiled_from([PathBuf::from("a/src/lib.rs")].iter(), &files);
        assert_eq!(compiled, used.map(|(path, _)| PathBuf::from(path)).into());
    }
}
