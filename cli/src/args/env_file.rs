//! `--env-file`: reads variables from files, as systemd's `EnvironmentFile` and compose's `env_file` do.
//!
//! Libraries and the command line parser read the environment too, and a running process cannot change it safely. The
//! program therefore executes itself again with the variables added.

use std::collections::BTreeMap;
use std::io::Read;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};

use vigil_client::{Exit, Failure};

use super::process;
use crate::limits::ENV_FILE_BYTES_MAX;

/// Holds the id of the process whose environment already has the variables of its files.
const APPLIED: &str = "VIGIL_ENV_FILE_APPLIED";

/// Adds the variables of `files` to the environment. A later file overrides an earlier one, and the environment
/// overrides both. Returns only if there is nothing to add, or on failure.
pub(crate) fn apply(files: &[PathBuf]) -> Result<(), Failure> {
    let process_id = std::process::id().to_string();
    if files.is_empty() || std::env::var(APPLIED).is_ok_and(|applied| applied == process_id) {
        return Ok(());
    }
    let mut variables = BTreeMap::new();
    for file in files {
        variables.extend(load(file)?);
    }
    variables.retain(|name, _| std::env::var_os(name).is_none());
    let error = process::same_command().envs(variables).env(APPLIED, process_id).exec();
    Err(Failure::new(Exit::Config, format!("cannot start with the variables of --env-file: {error}")))
}

fn load(file: &Path) -> Result<Vec<(String, String)>, Failure> {
    let name = file.display();
    let text = read(file).map_err(|error| Failure::new(Exit::Config, format!("{name} cannot be read: {error}")))?;
    parse(&text).map_err(|mistakes| {
        let lines: Vec<String> = mistakes.iter().map(|(line, mistake)| format!("{name}:{line}: {mistake}")).collect();
        Failure::new(Exit::Config, format!("the file of variables is wrong\n{}", lines.join("\n")))
    })
}

fn read(file: &Path) -> std::io::Result<String> {
    let mut bytes = Vec::new();
    std::fs::File::open(file)?.take(ENV_FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > ENV_FILE_BYTES_MAX {
        return Err(std::io::Error::other(format!("it has more than {ENV_FILE_BYTES_MAX} bytes")));
    }
    String::from_utf8(bytes).map_err(|_| std::io::Error::other("it is not UTF-8 text"))
}

/// What is wrong with a line. The messages quote nothing from the file, since it holds secrets.
#[derive(Debug)]
enum Mistake {
    NoAssignment,
    BadName,
    UnclosedQuote,
    TextAfterQuote,
    Nul,
}

impl std::fmt::Display for Mistake {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Mistake::NoAssignment => "expected NAME=VALUE, or a comment that starts with #",
            Mistake::BadName => "a name has only letters, digits and `_`, and does not start with a digit",
            Mistake::UnclosedQuote => "the quote that starts here is never closed",
            Mistake::TextAfterQuote => "only a comment may follow the closing quote",
            Mistake::Nul => "a value cannot contain a NUL character",
        })
    }
}

/// Mistakes with their line numbers.
type Mistakes = Vec<(usize, Mistake)>;

/// Returns the assignments in order, or every mistake.
fn parse(text: &str) -> Result<Vec<(String, String)>, Mistakes> {
    let mut lines = (1..).zip(text.trim_start_matches('\u{feff}').lines());
    let mut assignments = Vec::new();
    let mut mistakes = Vec::new();
    while let Some((number, line)) = lines.next() {
        let line = line.trim_start();
        if line.is_empty() || line.starts_with(['#', ';']) {
            continue;
        }
        match assignment(line, &mut lines.by_ref().map(|(_, line)| line)) {
            Ok(assignment) => assignments.push(assignment),
            Err(mistake) => mistakes.push((number, mistake)),
        }
    }
    if mistakes.is_empty() { Ok(assignments) } else { Err(mistakes) }
}

/// The lines that follow the current one, on which its value may continue.
type Following<'a, 't> = &'a mut dyn Iterator<Item = &'t str>;

fn assignment<'t>(line: &'t str, following: Following<'_, 't>) -> Result<(String, String), Mistake> {
    let (name, rest) = line.split_once('=').ok_or(Mistake::NoAssignment)?;
    let name = name.strip_prefix("export ").unwrap_or(name).trim();
    let starts_well = name.starts_with(|first: char| !first.is_ascii_digit());
    if !starts_well || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_') {
        return Err(Mistake::BadName);
    }
    let value = match rest.trim_start().split_at_checked(1) {
        Some(("'", inside)) => quoted('\'', inside, following)?,
        Some(("\"", inside)) => quoted('"', inside, following)?,
        _ => unquoted(rest, following),
    };
    if value.contains('\0') {
        return Err(Mistake::Nul);
    }
    Ok((name.to_owned(), value))
}

/// Reads a value without quotes. It ends before a comment, and continues after a backslash at the end of a line.
fn unquoted<'t>(mut line: &'t str, following: Following<'_, 't>) -> String {
    let mut value = String::new();
    loop {
        let comment = [" #", "\t#"].into_iter().filter_map(|start| line.find(start)).min();
        if let Some(comment) = comment {
            // A backslash at the end of a comment does not continue the value.
            value.push_str(&line[..comment]);
            return value.trim().to_owned();
        }
        let Some(continued) = line.strip_suffix('\\') else {
            value.push_str(line);
            return value.trim().to_owned();
        };
        value.push_str(continued);
        line = following.next().unwrap_or_default();
    }
}

/// Reads up to the closing quote, which may be on a later line. Only double quotes know escapes.
fn quoted<'t>(quote: char, inside: &'t str, following: Following<'_, 't>) -> Result<String, Mistake> {
    let mut value = String::new();
    let mut characters = inside.chars();
    loop {
        match characters.next() {
            None => {
                value.push('\n');
                characters = following.next().ok_or(Mistake::UnclosedQuote)?.chars();
            }
            Some('\\') if quote == '"' => match characters.next() {
                None => characters = following.next().ok_or(Mistake::UnclosedQuote)?.chars(),
                Some('n') => value.push('\n'),
                Some('t') => value.push('\t'),
                Some(escaped @ ('"' | '\\' | '$' | '`')) => value.push(escaped),
                Some(other) => value.extend(['\\', other]),
            },
            Some(character) if character == quote => break,
            Some(character) => value.push(character),
        }
    }
    let after = characters.as_str().trim_start();
    if after.is_empty() || after.starts_with('#') { Ok(value) } else { Err(Mistake::TextAfterQuote) }
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn fuzz_what_is_read_can_be_quoted_and_read_again(text in r##"((export )?[aé1]=[aén'"#$= \t\n\\\x00]{0,9}\n){1,3}"##) {
            for (name, value) in parse(&text).unwrap_or_default() {
                assert!(!name.is_empty() && !value.contains('\0'));
                let escaped = value.replace('\\', r"\\").replace('"', r#"\""#);
                assert_eq!(parse(&format!("{name}=\"{escaped}\"")).unwrap(), [(name, value)]);
            }
        }
    }
}
