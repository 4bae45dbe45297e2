//! Lets the user edit a text in their own editor.

use std::io::Write;
use std::path::PathBuf;
use std::process::Command;

use tempfile::NamedTempFile;
use vigil_client::{Exit, Failure};

/// Keeps the editor's file and returns its path if the text was not stored. Otherwise deletes the file.
pub(crate) fn keep_unless_stored(file: NamedTempFile, done: &Result<Exit, Failure>) -> Option<PathBuf> {
    match done {
        Ok(Exit::Ok) => None,
        _ => file.keep().ok().map(|(_, path)| path),
    }
}

/// Opens `text` in an editor. Returns the temporary file and the edited text.
pub(crate) fn edited(id: &str, text: &str) -> Result<(NamedTempFile, String), Failure> {
    let set = |name: &str| std::env::var(name).ok().filter(|editor| !editor.trim().is_empty());
    let editor = set("VISUAL").or_else(|| set("EDITOR")).ok_or_else(|| {
        Failure::new(Exit::Usage, "no editor is configured").hint("set EDITOR, or pass the text as a file")
    })?;
    let mut file = tempfile::Builder::new().prefix(&format!("{id}-")).suffix(".yml").tempfile()?;
    file.write_all(text.as_bytes())?;
    let mut words = editor.split_whitespace();
    let program = words.next().expect("it is not blank");
    let status = Command::new(program).args(words).arg(file.path()).status();
    let failed = |why: String| Failure::new(Exit::No, format!("{editor} {why}; nothing was stored"));
    let status = status.map_err(|error| failed(format!("does not start: {error}")))?;
    if !status.success() {
        return Err(failed(format!("ended with {status}")));
    }
    let edited = std::fs::read_to_string(file.path())?;
    if edited == text { Err(Failure::new(Exit::No, "nothing was changed")) } else { Ok((file, edited)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_that_was_not_stored_is_kept() {
        let file = || NamedTempFile::new().expect("a place for tests");
        for refused in [Ok(Exit::No), Err(Failure::new(Exit::No, "no answer"))] {
            let path = keep_unless_stored(file(), &refused).expect("it is kept");
            std::fs::remove_file(path).expect("it is there");
        }
        assert_eq!(keep_unless_stored(file(), &Ok(Exit::Ok)), None);
    }
}
