//! Parsers for options that several stages share.

use std::sync::Arc;

use vigil_model::limits::FIELD_NAME_BYTES_MAX;
use vigil_model::tree::{Content, Fault, Node, Place};

use crate::Utf16;
use crate::condition::Condition;
use crate::fields::OWN_NAMES;
use crate::limits::{STAGE_KEYS_MAX, TABLE_BYTES_MAX};
use crate::stage::StageContext;
use vigil_model::tree::Options;

/// Reads options that consist of a single string, such as the filter of `drop`.
pub(super) fn scalar<'t>(node: &'t Node, what: &str, form: &str, faults: &mut Vec<Fault>) -> Option<&'t str> {
    match &node.content {
        Content::Scalar(text) => Some(text),
        _ => {
            faults.push(Fault { at: node.at, message: format!("{what}: expected {form}") });
            None
        }
    }
}

/// Reads options that consist of a single filter.
pub(super) fn only_condition(node: &Node, what: &str, faults: &mut Vec<Fault>) -> Option<Condition> {
    let text = scalar(node, what, "a filter such as `level:debug`", faults)?;
    let read = Condition::read(text);
    read.map_err(|why| faults.push(Fault { at: node.at, message: format!("{what}: {why}") })).ok()
}

/// Reads the filter under `key`. Returns `Err` after recording a fault, and `Ok(None)` if there is no filter.
pub(super) fn condition(key: &'static str, options: &mut Options<'_, '_>) -> Result<Option<Condition>, ()> {
    let Some((at, text)) = options.text(key) else { return Ok(None) };
    match Condition::read(text) {
        Ok(condition) => Ok(Some(condition)),
        Err(why) => {
            options.fault(at, format_args!("`{key}`: {why}"));
            Err(())
        }
    }
}

/// Maximum length in bytes of a configured field name. Leaves space for the underscores appended to a field that it
/// displaces.
const NAME_BYTES_MAX: usize = FIELD_NAME_BYTES_MAX / 2;

/// Validates the name of a field that a stage creates. Returns the error, if any.
fn bad_name(name: &str) -> Option<String> {
    if name.is_empty() || name.len() > NAME_BYTES_MAX {
        Some(format!("a field name has 1 to {NAME_BYTES_MAX} bytes"))
    } else if OWN_NAMES.contains(&name) {
        Some(format!("`{name}` is a name that Vigil needs itself"))
    } else {
        None
    }
}

/// Returns whether a stage may create a field with this name, and records a fault if not.
pub(super) fn makes(at: Place, name: &str, options: &mut Options<'_, '_>) -> bool {
    let bad = bad_name(name);
    bad.iter().for_each(|why| options.fault(at, why));
    bad.is_none()
}

/// Reads a list of at most [`STAGE_KEYS_MAX`] distinct field names under `key`.
pub(super) fn keys(key: &'static str, options: &mut Options<'_, '_>) -> Vec<String> {
    let names = options.texts(key);
    if let Some((at, _)) = names.get(STAGE_KEYS_MAX) {
        options.fault(*at, format_args!("`{key}` has {} fields, more than {STAGE_KEYS_MAX}", names.len()));
    }
    let mut read: Vec<String> = Vec::with_capacity(names.len());
    for (at, name) in names {
        match read.iter().any(|earlier| earlier == name) {
            true => options.fault(at, format_args!("`{name}` is named twice")),
            false => read.push(name.to_owned()),
        }
    }
    read
}

/// Reads a file named in the settings. Records a fault on failure.
pub(super) fn file(at: Place, path: &str, what: &str, making: &mut StageContext<'_>) -> Option<Arc<Vec<u8>>> {
    let why = match making.files.read(path) {
        Ok(bytes) if bytes.len() <= TABLE_BYTES_MAX => return Some(bytes),
        Ok(bytes) => format!("{} bytes are more than {TABLE_BYTES_MAX}", bytes.len()),
        Err(error) => error.to_string(),
    };
    making.faults.push(Fault { at, message: format!("{what}: `{path}`: {why}") });
    None
}

/// Like [`file`], but converts UTF-16 text to UTF-8.
pub(super) fn text_file(at: Place, path: &str, what: &str, making: &mut StageContext<'_>) -> Option<Arc<Vec<u8>>> {
    let bytes = file(at, path, what, making)?;
    let recoded = Utf16::of(&bytes).map(|utf16| Arc::new(utf16.decode(&bytes).into_bytes()));
    Some(recoded.unwrap_or(bytes))
}

/// Reads the remaining options as position, field name and value. Returns `None` after a fault; having no entries is a
/// fault.
pub(super) fn rest_pairs<'t>(options: &mut Options<'t, '_>) -> Option<Vec<(Place, &'t str, &'t str)>> {
    let faults = options.faults().len();
    let entries = options.rest();
    let mut pairs = Vec::with_capacity(entries.len());
    for entry in entries {
        match &entry.value.content {
            Content::Scalar(text) => pairs.push((entry.at, entry.key.as_str(), text.as_str())),
            _ => options.fault(entry.value.at, format_args!("`{}` must be a single value", entry.key)),
        }
    }
    if pairs.is_empty() && options.faults().len() == faults {
        let at = options.at();
        options.fault(at, "expected names of fields, each with a value");
    }
    (options.faults().len() == faults).then_some(pairs)
}
