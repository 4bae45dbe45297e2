//! Parses the settings of indicator lists and loads the lists.

use vigil_model::tree::{Content, Fault, Node, Place};

use super::indicator::{Indicator, Kind};
use super::table::Table;
use super::{KIND, documents, lines};
use crate::front::front;
use crate::limits::INDICATOR_LISTS_MAX;
use crate::networks::range;
use crate::stage::StageContext;
use crate::stages::read;
use vigil_model::tree::Options;

/// A list as configured.
struct Spec<'t> {
    at: Place,
    name: String,
    file: &'t str,
    kind: Option<Kind>,
}

/// Loads the lists of a section and returns their names and indicators. Errors go to `making.faults`.
pub(super) fn lists(node: &Node, key: &str, making: &mut StageContext<'_>) -> (Vec<String>, Table) {
    let single = std::slice::from_ref(node);
    let items = if let Content::List(items) = &node.content { items.as_slice() } else { single };
    if items.len() > INDICATOR_LISTS_MAX {
        let message = format!("{}: `{key}`: {} lists are more than {INDICATOR_LISTS_MAX}", KIND.name, items.len());
        making.faults.push(Fault { at: node.at, message });
        return Default::default();
    }
    let specs: Vec<Spec<'_>> = items.iter().filter_map(|item| spec(item, key, making)).collect();
    let mut table = Table::default();
    for (number, spec) in specs.iter().enumerate() {
        fill(&mut table, number, spec, making);
    }
    (specs.into_iter().map(|spec| spec.name).collect(), table)
}

/// Parses `bad.txt` or `{name: bad, file: bad.txt, type: ip}`.
fn spec<'t>(item: &'t Node, key: &str, making: &mut StageContext<'_>) -> Option<Spec<'t>> {
    if let Content::Scalar(file) = &item.content {
        return Some(Spec { at: item.at, name: stem(file), file, kind: None });
    }
    let mut options = Options::of(item, format!("{}: a list of `{key}`", KIND.name), &mut making.faults);
    let name = options.text("name").map(|(_, name)| name.to_owned());
    let file = options.required("file");
    let kind = options.read("type", Kind::read).flatten();
    options.finish();
    let (at, file) = file?;
    Some(Spec { at, name: name.unwrap_or_else(|| stem(file)), file, kind })
}

/// Returns a file name without directories and extension.
fn stem(path: &str) -> String {
    let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    (if stem.is_empty() { name } else { stem }).to_owned()
}

fn fill(table: &mut Table, number: usize, spec: &Spec<'_>, making: &mut StageContext<'_>) {
    let Some(bytes) = read::text_file(spec.at, spec.file, KIND.name, making) else { return };
    let fault = |why: String| Fault { at: spec.at, message: format!("{}: `{}`: {why}", KIND.name, spec.file) };
    match add_all(table, number, spec, &bytes) {
        Ok(None) => {}
        Ok(Some(unread)) => making.warnings.push(fault(unread)),
        Err(why) => making.faults.push(fault(why.to_string())),
    }
}

/// Why a file is not a usable list of indicators.
#[derive(Debug, thiserror::Error)]
enum ListError {
    #[error("not UTF-8: {0}")]
    NotUtf8(#[from] std::str::Utf8Error),
    #[error("not readable as JSON: {0}")]
    NotJson(#[from] serde_json::Error),
    #[error("with it there are more than {0} indicators")]
    TooManyIndicators(usize),
    #[error("there is no indicator in it")]
    Empty,
}

/// Adds a file's indicators to the table. Returns a warning if some entries are not indicators.
fn add_all(table: &mut Table, number: usize, spec: &Spec<'_>, bytes: &[u8]) -> Result<Option<String>, ListError> {
    let text = std::str::from_utf8(bytes)?;
    let mut found = 0_usize;
    let mut unread = 0_usize;
    let mut first = String::new();
    let mut add = |line: usize, text: &str| {
        let read = indicators(text, spec.kind);
        if read.is_empty() {
            unread += 1;
            if first.is_empty() {
                let text = front(text, ENTRY_BYTES_SHOWN);
                first = if line > 0 { format!("`{text}` in line {line}") } else { format!("`{text}`") };
            }
        }
        found += read.len();
        let room = read.into_iter().all(|indicator| table.add(indicator, number));
        if room { Ok(()) } else { Err(ListError::TooManyIndicators(table.len())) }
    };
    if text.trim_start_matches('\u{feff}').trim_start().starts_with(['{', '[']) {
        let mut added = Ok(());
        documents::indicators(text.trim_start_matches('\u{feff}'), &mut |text| {
            if added.is_ok() {
                added = add(0, text);
            }
        })?;
        added?;
    } else {
        let is_one = |text: &str| !indicators(text, spec.kind).is_empty();
        lines::indicators(text, is_one).try_for_each(|(line, text)| add(line, &text))?;
    }
    if found == 0 {
        return Err(ListError::Empty);
    }
    let entries = if unread == 1 {
        "1 entry is not an indicator".to_owned()
    } else {
        format!("{unread} entries are not indicators")
    };
    Ok((unread > 0).then(|| format!("{entries}: {first}")))
}

/// Maximum number of bytes of an invalid entry that a warning shows.
const ENTRY_BYTES_SHOWN: usize = 60;

/// Parses a list entry into one indicator, or into the networks that cover an address range.
fn indicators(text: &str, kind: Option<Kind>) -> Vec<Indicator> {
    if let Some(indicator) = Indicator::read(text, kind) {
        return vec![indicator];
    }
    if kind.is_some_and(|kind| kind != Kind::Ip) {
        return Vec::new();
    }
    let networks = range(text).unwrap_or_default();
    networks.into_iter().map(Indicator::Network).collect()
}
