//! Expands grok into a single regular expression.

use vigil_model::limits::FIELD_NAME_BYTES_MAX;

use super::error::PatternError;
use super::{Kind, library};
use crate::limits::{PATTERN_BYTES_MAX, PATTERN_DEPTH_MAX, PATTERN_NAMES_MAX};

/// An expanded expression, and the fields of its generated groups, indexed by [`number`].
#[derive(Debug, Default)]
pub(super) struct Expanded {
    pub(super) regex: String,
    pub(super) names: Vec<(String, Kind)>,
}

/// Prefix of generated group names. Field names need not be valid group names, and may repeat.
const OWN: &str = "_field";

/// Returns the index of a generated group.
pub(super) fn number(group: &str) -> Option<usize> {
    group.strip_prefix(OWN)?.parse().ok()
}

/// Expands every `%{…}`, looking in `definitions` first and then in the library.
pub(super) fn expand(text: &str, definitions: &[(&str, &str)]) -> Result<Expanded, PatternError> {
    let mut expanded = Expanded::default();
    into(text, definitions, PATTERN_DEPTH_MAX, &mut expanded)?;
    Ok(expanded)
}

fn into(text: &str, definitions: &[(&str, &str)], depth: usize, out: &mut Expanded) -> Result<(), PatternError> {
    let mut rest = text;
    while let Some((before, after)) = rest.split_once("%{") {
        append(before, out)?;
        let (reference, after) = after.split_once('}').ok_or(PatternError::Unclosed)?;
        put_reference(reference, definitions, depth, out)?;
        rest = after;
    }
    append(rest, out)
}

/// Appends within the size limit. Every step adds bytes, so this also bounds the steps.
fn append(text: &str, out: &mut Expanded) -> Result<(), PatternError> {
    if out.regex.len() + text.len() > PATTERN_BYTES_MAX {
        return Err(PatternError::TooLong);
    }
    out.regex.push_str(text);
    Ok(())
}

/// Expands `NAME`, `NAME:field` or `NAME:field:int`.
fn put_reference(
    reference: &str,
    definitions: &[(&str, &str)],
    depth: usize,
    out: &mut Expanded,
) -> Result<(), PatternError> {
    let mut parts = reference.splitn(3, ':');
    let name = parts.next().unwrap_or_default().trim_ascii();
    let defined = definitions.iter().find(|(known, _)| *known == name).map(|(_, text)| *text);
    let text = defined.or_else(|| library::pattern(name)).ok_or_else(|| unknown(name, definitions))?;
    let inner = depth.checked_sub(1);
    let inner = inner.ok_or_else(|| PatternError::TooDeep(name.to_owned()))?;
    match parts.next().map(|field| field_name(field.trim_ascii())).transpose()? {
        Some(field) => open_group(field, kind(parts.next())?, out)?,
        None => append("(?:", out)?,
    }
    into(text, definitions, inner, out)?;
    append(")", out)
}

fn open_group(field: String, kind: Kind, out: &mut Expanded) -> Result<(), PatternError> {
    let number = out.names.len();
    if number == PATTERN_NAMES_MAX {
        return Err(PatternError::TooManyFields);
    }
    out.names.push((field, kind));
    append(&format!("(?P<{OWN}{number}>"), out)
}

fn kind(written: Option<&str>) -> Result<Kind, PatternError> {
    match written.map(str::trim_ascii) {
        None | Some("string" | "text") => Ok(Kind::Text),
        Some("int" | "integer" | "long") => Ok(Kind::Int),
        Some("float" | "double") => Ok(Kind::Float),
        Some(other) => Err(PatternError::UnknownType(other.to_owned())),
    }
}

/// Parses `client.ip` or `[client][ip]`.
fn field_name(written: &str) -> Result<String, PatternError> {
    let inner = written.strip_prefix('[').and_then(|inner| inner.strip_suffix(']'));
    let name = inner.map_or_else(|| written.to_owned(), |inner| inner.replace("][", "."));
    match name.len() {
        0 => Err(PatternError::EmptyFieldName),
        1..=FIELD_NAME_BYTES_MAX => Ok(name),
        _ => Err(PatternError::FieldNameTooLong),
    }
}

fn unknown(name: &str, definitions: &[(&str, &str)]) -> PatternError {
    let own = vigil_model::nearest(name, definitions.iter().map(|(name, _)| *name));
    match own.or_else(|| vigil_model::nearest(name, library::names())) {
        Some(near) => PatternError::Misspelled { name: name.to_owned(), nearest: near.to_owned() },
        None => PatternError::Undefined(name.to_owned()),
    }
}
