//! Lists and reads the text files of the repository.

use std::fs;
use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

use crate::cargo;
use crate::error::Error;

/// A text file. Its path is relative to the root, with `/` between folders.
#[derive(Clone, Debug)]
pub(crate) struct TextFile {
    pub(crate) path: String,
    pub(crate) text: String,
}

/// Returns every text file that git tracks or would track, so that a new file is checked before its first commit.
pub(crate) fn text_files() -> Result<Vec<TextFile>, Error> {
    let mut files = Vec::new();
    for path in paths()? {
        match fs::read(&path) {
            Ok(bytes) => files.extend(String::from_utf8(bytes).ok().map(|text| TextFile { path, text })),
            // Deleted but not yet committed, or a link to a folder: nothing to read.
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::IsADirectory) => {}
            Err(cause) => return Err(Error::File { path: path.into(), cause }),
        }
    }
    Ok(files)
}

/// Returns the paths of all such files, also of those that are deleted but not yet committed.
pub(crate) fn paths() -> Result<Vec<String>, Error> {
    list(&["--cached", "--others", "--exclude-standard"])
}

/// Returns only the paths that are committed or staged.
pub(crate) fn staged_paths() -> Result<Vec<String>, Error> {
    list(&["--cached"])
}

fn list(selection: &[&str]) -> Result<Vec<String>, Error> {
    let listed = cargo::output(Command::new("git").args(["ls-files", "-z"]).args(selection))?;
    let mut paths: Vec<String> = listed.split('\0').filter(|path| !path.is_empty()).map(str::to_owned).collect();
    // Git lists new files first, so the order would change with a commit.
    paths.sort();
    Ok(paths)
}

/// Resolves `..`. Returns `None` for a path that leaves the repository.
pub(crate) fn normalised(path: &Path) -> Option<PathBuf> {
    let mut result = PathBuf::new();
    for component in path.components() {
        if component != Component::ParentDir {
            result.push(component);
        } else if !result.pop() {
            return None;
        }
    }
    Some(result)
}
