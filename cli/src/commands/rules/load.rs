//! Loads rule texts from files, directories, tar archives or the node.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, BufReader, Read};
use std::path::{Path, PathBuf};

use vigil_backend::limits::RULES_REQUEST_BYTES_MAX;
use vigil_backend::{RuleDetails, RuleText};
use vigil_client::{Client, Exit, Failure, read_json, segment};
use vigil_detect::{RULE_TEXT_BYTES_MAX, Refused, Rule, RuleReader};

use crate::Context;

/// The texts that have been read.
#[derive(Default)]
struct Texts {
    all: Vec<RuleText>,
    bytes: usize,
    /// Symbolic links can lead to one directory in endless ways.
    directories: BTreeSet<PathBuf>,
}

impl Texts {
    fn push(&mut self, text: RuleText) {
        self.bytes += text.text.len();
        self.all.push(text);
    }

    fn are_too_many(&self) -> bool {
        self.bytes > RULES_REQUEST_BYTES_MAX
    }
}

/// Reads all texts in these files, directories and archives, sorted by path.
pub(super) fn of_paths(paths: &[PathBuf]) -> Result<Vec<RuleText>, Failure> {
    let mut texts = Texts::default();
    for path in paths {
        let read = match archive(path) {
            Some(packed) => of_archive(path, packed, &mut texts),
            None => of_path(path, true, &mut texts),
        };
        read.map_err(|error| Failure::new(Exit::Usage, format!("cannot read {}: {error}", path.display())))?;
        if texts.are_too_many() {
            return Err(Failure::new(
                Exit::Usage,
                format!("over {RULES_REQUEST_BYTES_MAX} bytes of rules are too many at once"),
            )
            .hint("name fewer directories at a time"));
        }
    }
    texts.all.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(texts.all)
}

/// Reads a path recursively. In directories only files with a YAML extension are read; a file that the user named is
/// always read.
fn of_path(path: &Path, named: bool, texts: &mut Texts) -> io::Result<()> {
    if texts.are_too_many() {
        return Ok(());
    }
    if path.is_dir() {
        if !texts.directories.insert(path.canonicalize()?) {
            return Ok(());
        }
        for entry in std::fs::read_dir(path)? {
            of_path(&entry?.path(), false, texts)?;
        }
        return Ok(());
    }
    if named || is_yaml(path) {
        texts.push(text(path, File::open(path)?)?);
    }
    Ok(())
}

fn is_yaml(path: &Path) -> bool {
    path.extension().is_some_and(|end| end == "yml" || end == "yaml")
}

/// Returns whether a tar archive is compressed, or `None` if the path does not name one.
fn archive(path: &Path) -> Option<bool> {
    let name = path.file_name()?.to_str()?;
    let packed = name.ends_with(".tar.gz") || name.ends_with(".tgz");
    (packed || name.ends_with(".tar")).then_some(packed)
}

fn of_archive(path: &Path, packed: bool, texts: &mut Texts) -> io::Result<()> {
    let file = BufReader::new(File::open(path)?);
    let reader: Box<dyn Read> = if packed { Box::new(flate2::read::MultiGzDecoder::new(file)) } else { Box::new(file) };
    let mut archive = tar::Archive::new(reader.take(4 * RULES_REQUEST_BYTES_MAX as u64));
    for entry in archive.entries()? {
        if texts.are_too_many() {
            break;
        }
        let entry = entry?;
        let inside = entry.path()?.into_owned();
        if entry.header().entry_type().is_file() && is_yaml(&inside) {
            texts.push(text(&inside, entry)?);
        }
    }
    Ok(())
}

/// Reads one text. An oversized one is truncated; the rule reader then rejects it and reports the location.
fn text(path: &Path, reader: impl Read) -> io::Result<RuleText> {
    let mut bytes = Vec::new();
    reader.take(4 * RULE_TEXT_BYTES_MAX as u64).read_to_end(&mut bytes)?;
    let text = match vigil_ingest::Utf16::of(&bytes) {
        Some(utf16) => utf16.decode(&bytes),
        None => String::from_utf8_lossy(&bytes).into_owned(),
    };
    Ok(RuleText { name: path.display().to_string(), text, base: None })
}

/// Reads `rule` as a file, or else fetches the latest text of the stored rule with that id.
pub(super) fn of_one(context: &Context, rule: &str) -> Result<RuleText, Failure> {
    if Path::new(rule).is_file() {
        return Ok(of_paths(&[PathBuf::from(rule)])?.remove(0));
    }
    if rule.contains('/') || rule.ends_with(".yml") || rule.ends_with(".yaml") {
        return Err(Failure::new(Exit::Usage, format!("there is no file {rule}")));
    }
    let details = fetch(&context.client()?, rule)?;
    let text = details.text.filter(|text| !text.is_empty()).ok_or_else(|| {
        Failure::new(
            Exit::No,
            format!("`{rule}` has no latest text: it is deleted, or several people edited it at once"),
        )
        .hint(format!("see: vigil rules show {rule}"))
    })?;
    Ok(RuleText { name: rule.to_owned(), text, base: None })
}

/// Fetches a stored rule from the node.
pub(super) fn fetch(client: &Client, rule: &str) -> Result<RuleDetails, Failure> {
    read_json(&client.fetch(&format!("/v1/rules/{}", segment(rule)), &[])?)
}

/// Parses the rules in a text. Fails if any is rejected.
pub(super) fn read(text: &RuleText) -> Result<Vec<Rule>, Failure> {
    let mut reader = RuleReader::default();
    reader.read(&text.name, &text.text);
    let (rules, refused) = reader.finish();
    accept(&refused)?;
    Ok(rules)
}

/// Fails with a line for each rejection, if there is one.
pub(super) fn accept(refused: &[Refused]) -> Result<(), Failure> {
    let lines: Vec<String> = refused.iter().map(Refused::to_string).collect();
    if lines.is_empty() { Ok(()) } else { Err(Failure::new(Exit::No, lines.join("\n"))) }
}
