//! Finds and reads the files of a policy directory: the manifest, `KIND/ID.yaml` and `KIND/disabled/ID.yaml`.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde_json::json;
use vigil_client::{Exit, Failure};
use vigil_documents::{Kind, Problem, from_yaml, to_yaml};

use super::document::{ById, Wanted, with_plain_lines};
use super::kinds::{self, Names};
use super::{file_name, refuse_errors, warn};
use crate::commands::documents;

/// Lists the kinds of which the directory has every document. The folders cannot tell, because Git drops empty ones.
pub(super) const MANIFEST: &str = "vigil-policy.yaml";
const MANIFEST_HEADER: &str = "# `vigil apply --prune` deletes the documents of these kinds that have no file here.\n";
/// The folder, inside that of a kind, of the documents that are not in force.
const DISABLED: &str = "disabled";

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a mapping with a list of `kinds`")]
struct Manifest {
    kinds: Names,
}

/// The file of a document.
#[derive(Clone)]
pub(super) struct File {
    pub(super) path: PathBuf,
    pub(super) is_disabled: bool,
}

impl File {
    pub(super) fn read(&self, kind: &Kind) -> Result<Wanted, Failure> {
        let text = with_plain_lines(&documents::read(&self.path)?);
        let content = kind.parse(&text).map_err(|problem| invalid(&self.path, &text, &problem))?;
        Ok(Wanted { path: self.path.clone(), text, content, is_disabled: self.is_disabled })
    }
}

/// The names of the files in a policy directory.
pub(super) struct Directory {
    pub(super) root: PathBuf,
    /// The kinds in the manifest, if there is one.
    pub(super) listed: Option<Names>,
    files: BTreeMap<&'static str, ById<File>>,
}

impl Directory {
    /// Finds the files. A misplaced one is an error: if it were skipped, `--prune` would delete its document.
    pub(super) fn scan(root: &Path) -> Result<Directory, Failure> {
        let mut directory = Directory { root: root.to_owned(), listed: None, files: BTreeMap::new() };
        let mut errors = Vec::new();
        for path in visible_files(root)? {
            if path == root.join(MANIFEST) && !path.is_symlink() {
                directory.listed = Some(read_manifest(&path)?);
            } else if let Err(misplaced) = directory.add(&path) {
                errors.push(format!("{}: {misplaced}", path.display()));
            }
        }
        refuse_errors(&errors)?;
        Ok(directory)
    }

    fn add(&mut self, path: &Path) -> Result<(), Misplaced> {
        let inside = path.strip_prefix(&self.root).unwrap_or(path);
        let parts: Vec<_> = inside.iter().map(|part| part.to_string_lossy()).collect();
        let kind = parts.first().and_then(|folder| kinds::shared(folder));
        if path.is_symlink() && (kind.is_some() || file_name::is_yaml(path)) {
            return Err(Misplaced::Link);
        }
        if !file_name::is_yaml(path) {
            let is_json = path.extension().is_some_and(|end| end == "json");
            return if is_json && kind.is_some() { Err(Misplaced::Json) } else { Ok(()) };
        }
        let (kind, is_disabled) = match (kind, &parts[..]) {
            (_, [_]) => {
                warn(&format!("{} is ignored: documents belong in the folder of their kind", path.display()));
                return Ok(());
            }
            (None, _) => return Err(Misplaced::UnknownKind),
            (Some(kind), [_, _]) => (kind, false),
            (Some(kind), [_, folder, _]) if folder == DISABLED => (kind, true),
            (Some(_), _) => return Err(Misplaced::Nested),
        };
        if is_disabled && !kind.needs_activation {
            return Err(Misplaced::AlwaysInForce(kind.name));
        }
        let id = file_name::to_id(path).ok_or(Misplaced::Name)?;
        match self.files.entry(kind.name).or_default().insert(id, File { path: path.to_owned(), is_disabled }) {
            Some(other) => Err(Misplaced::Repeated(other.path)),
            None => Ok(()),
        }
    }

    pub(super) fn kinds_with_files(&self) -> Names {
        self.files.keys().map(|name| (*name).to_owned()).collect()
    }

    /// Returns whether the directory claims to have every document of this kind.
    pub(super) fn lists(&self, kind: &Kind) -> bool {
        self.listed.as_ref().is_some_and(|listed| listed.contains(kind.name))
    }

    pub(super) fn files(&self, kind: &Kind) -> ById<File> {
        self.files.get(kind.name).cloned().unwrap_or_default()
    }

    /// Returns the folder for a document in this state.
    pub(super) fn folder(&self, kind: &Kind, is_disabled: bool) -> PathBuf {
        let folder = self.root.join(kind.name);
        if is_disabled { folder.join(DISABLED) } else { folder }
    }

    /// Adds kinds to the manifest.
    pub(super) fn list(&self, kinds: &[&Kind]) -> Result<(), Failure> {
        if kinds.iter().all(|kind| self.lists(kind)) {
            return Ok(());
        }
        let mut names = self.listed.clone().unwrap_or_default();
        names.extend(kinds.iter().map(|kind| kind.name.to_owned()));
        let path = self.root.join(MANIFEST);
        let text = MANIFEST_HEADER.to_owned() + &to_yaml(&json!({ "kinds": names }));
        std::fs::write(&path, text).map_err(cannot("write", &path))
    }
}

/// Why a file cannot be a document where it is.
#[derive(Debug, thiserror::Error)]
enum Misplaced {
    #[error("symbolic links are not followed")]
    Link,
    #[error("rename it to end in .yaml; its content may stay JSON")]
    Json,
    #[error("its folder is not a shared kind of document; `vigil documents` lists the kinds")]
    UnknownKind,
    #[error("the only folder inside that of a kind is `disabled`")]
    Nested,
    #[error("{0} cannot be deactivated")]
    AlwaysInForce(&'static str),
    #[error("the file's name is the document's id, which has 1 to 128 ASCII letters, digits, `-`, `_` or `.`")]
    Name,
    #[error("{} is the same document", .0.display())]
    Repeated(PathBuf),
}

/// Returns the files and links below `root` in order, without hidden ones such as `.git`.
fn visible_files(root: &Path) -> Result<Vec<PathBuf>, Failure> {
    let mut files = Vec::new();
    let mut folders = vec![root.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(&folder).map_err(cannot("read", &folder))? {
            let entry = entry.map_err(cannot("read", &folder))?;
            if entry.file_name().as_encoded_bytes().starts_with(b".") {
                continue;
            }
            let is_folder = entry.file_type().map_err(cannot("read", &folder))?.is_dir();
            if is_folder { folders.push(entry.path()) } else { files.push(entry.path()) }
        }
    }
    files.sort();
    Ok(files)
}

fn read_manifest(path: &Path) -> Result<Names, Failure> {
    let text = with_plain_lines(&documents::read(path)?);
    let content = from_yaml(&text).map_err(|problem| invalid(path, &text, &problem))?;
    let manifest: Manifest = serde_json::from_value(content)
        .map_err(|error| Failure::new(Exit::Usage, format!("{}: {error}", path.display())))?;
    Ok(manifest.kinds)
}

fn invalid(path: &Path, text: &str, problem: &Problem) -> Failure {
    let at = problem.place(text);
    Failure::new(Exit::Usage, format!("{}:{}:{}: {problem}", path.display(), at.line, at.column))
}

/// Returns a function that describes an error of the file system.
pub(super) fn cannot(verb: &str, path: &Path) -> impl Fn(io::Error) -> Failure {
    move |error| Failure::new(Exit::Usage, format!("cannot {verb} {}: {error}", path.display()))
}
