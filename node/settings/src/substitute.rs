//! Substitutes `${VAR}`, `${VAR:-default}` and `${file:PATH}` in a value. `$$` is a literal dollar sign.

use std::fs::File;
use std::io::{self, Read};

use super::check::Variables;

/// Maximum size of a file included by `${file:…}`.
const FILE_BYTES_MAX: u64 = 64 * 1024;

/// Why an expression cannot be substituted.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SubstitutionError {
    #[error("`${{` without a closing `}}`; write `$$` for a dollar sign")]
    Unclosed,
    #[error("`${{{0}}}` does not name a variable")]
    InvalidName(String),
    #[error("variable {0} is not set; write ${{{0}:-DEFAULT}} to give it a default")]
    Unset(String),
    #[error("cannot open {path}: {source}")]
    Open { path: String, source: io::Error },
    #[error("cannot read {path}: {source}")]
    Read { path: String, source: io::Error },
    #[error("{0} is longer than {FILE_BYTES_MAX} bytes")]
    TooLong(String),
}

/// Returns the text with all substitutions made, or one error for each that failed.
pub(crate) fn substitute(text: &str, variable: Variables<'_>) -> Result<String, Vec<SubstitutionError>> {
    let mut out = String::with_capacity(text.len());
    let mut errors = Vec::new();
    let mut rest = text;
    while let Some(at) = rest.find('$') {
        out.push_str(&rest[..at]);
        let (expanded, after) = expand(&rest[at..], variable);
        match expanded {
            Ok(value) => out.push_str(&value),
            Err(error) => errors.push(error),
        }
        rest = after;
    }
    out.push_str(rest);
    if errors.is_empty() { Ok(out) } else { Err(errors) }
}

/// Expands the `$` expression at the start of `text`. Returns its value and the remaining text.
fn expand<'t>(text: &'t str, variable: Variables<'_>) -> (Result<String, SubstitutionError>, &'t str) {
    if let Some(rest) = text.strip_prefix("$$") {
        return (Ok("$".into()), rest);
    }
    let Some(inner) = text.strip_prefix("${") else {
        return (Ok("$".into()), &text[1..]);
    };
    match inner.split_once('}') {
        Some((name, rest)) => (resolve(name, variable), rest),
        None => (Err(SubstitutionError::Unclosed), ""),
    }
}

fn resolve(name: &str, variable: Variables<'_>) -> Result<String, SubstitutionError> {
    if let Some(path) = name.strip_prefix("file:") {
        return file(path);
    }
    let (name, default) = name.split_once(":-").map_or((name, None), |(name, default)| (name, Some(default)));
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    if name.is_empty() || !name.chars().all(is_name) {
        return Err(SubstitutionError::InvalidName(name.to_owned()));
    }
    // As in a shell, the default also replaces an empty value.
    let set = variable(name).filter(|value| default.is_none() || !value.is_empty());
    set.or(default.map(str::to_owned)).ok_or_else(|| SubstitutionError::Unset(name.to_owned()))
}

fn file(path: &str) -> Result<String, SubstitutionError> {
    let mut text = String::new();
    let opened = File::open(path).map_err(|source| SubstitutionError::Open { path: path.to_owned(), source })?;
    let read = opened.take(FILE_BYTES_MAX + 1).read_to_string(&mut text);
    read.map_err(|source| SubstitutionError::Read { path: path.to_owned(), source })?;
    if text.len() as u64 > FILE_BYTES_MAX {
        return Err(SubstitutionError::TooLong(path.to_owned()));
    }
    text.truncate(text.trim_end_matches(['\r', '\n']).len());
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_host(text: &str) -> Result<String, Vec<SubstitutionError>> {
        substitute(text, &|name| match name {
            "HOST" => Some("a".into()),
            "EMPTY" => Some(String::new()),
            _ => None,
        })
    }

    #[test]
    fn variables_and_defaults_are_substituted() {
        let table = [
            ("plain", "plain"),
            ("${HOST}:1", "a:1"),
            ("${NONE:-b}", "b"),
            ("${EMPTY:-b}", "b"),
            ("[${EMPTY}]", "[]"),
            ("$$HOST $5", "$HOST $5"),
            ("${HOST}${HOST}", "aa"),
            ("${NONE:-}", ""),
        ];
        for (text, wanted) in table {
            assert_eq!(with_host(text).expect("valid"), wanted, "{text}");
        }
    }

    #[test]
    fn every_fault_is_reported() {
        assert_eq!(with_host("${A} ${B} ${").map_err(|faults| faults.len()), Err(3));
        assert!(with_host("${a b}").is_err());
        assert!(with_host("${file:/nonexistent/secret}").is_err());
    }

    #[test]
    fn a_file_is_included_without_its_final_newline() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("secret");
        std::fs::write(&path, "s3cret\n").expect("written");
        assert_eq!(with_host(&format!("${{file:{}}}", path.display())).expect("readable"), "s3cret");
    }
}
