//! Walks JSON lines without building a tree. Numbers keep their source text, and members before a syntax error are
//! kept.

use std::borrow::Cow;
use std::fmt;
use std::ops::ControlFlow;

use serde::Deserializer;
use serde::de::{Error, MapAccess, Visitor};
use serde_json::value::RawValue;
use vigil_model::limits::NESTING_MAX;

use crate::logql::ast::PathPart;
use crate::template::unquote_start;

type Each<'e, 'a> = &'e mut dyn FnMut(Cow<'a, str>, &'a str) -> ControlFlow<()>;

/// Calls `each` with every key of an object and the JSON text of its value, until it breaks.
pub(super) fn members<'a>(text: &'a str, each: Each<'_, 'a>) -> Result<ControlFlow<()>, Cow<'static, str>> {
    if !text.trim_start().starts_with('{') {
        return Err("the line is not a JSON object".into());
    }
    let mut flow = ControlFlow::Continue(());
    match serde_json::Deserializer::from_str(text).deserialize_map(Members { each, flow: &mut flow }) {
        Err(error) if flow.is_continue() => Err(error.to_string().into()),
        _ => Ok(flow),
    }
}

struct Members<'e, 'a> {
    each: Each<'e, 'a>,
    flow: &'e mut ControlFlow<()>,
}

impl<'a> Visitor<'a> for Members<'_, 'a> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some((key, value)) = map.next_entry::<&RawValue, &RawValue>()? {
            *self.flow = (self.each)(text_of(key.get()), value.get());
            if self.flow.is_break() {
                return Err(A::Error::custom(""));
            }
        }
        Ok(())
    }
}

/// Calls `each` with the key path and JSON text of every string, number and boolean, including nested ones. Arrays and
/// nulls are skipped.
pub(super) fn leaves<'a>(
    text: &'a str,
    path: &mut Vec<Cow<'a, str>>,
    each: &mut impl FnMut(&[Cow<'a, str>], &'a str) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, Cow<'static, str>> {
    members(text, &mut |key, value| {
        path.push(key);
        let flow = match value.as_bytes()[0] {
            b'{' if path.len() < NESTING_MAX => leaves(value, path, each).unwrap_or(ControlFlow::Continue(())),
            b'{' | b'[' | b'n' => ControlFlow::Continue(()),
            _ => each(path, value),
        };
        path.pop();
        flow
    })
}

/// Returns the JSON text of the value at a path.
pub(super) fn at<'a>(text: &'a str, path: &[PathPart]) -> Option<&'a str> {
    path.iter().try_fold(text, |text, part| match part {
        PathPart::Index(n) => serde_json::from_str::<Vec<&RawValue>>(text).ok()?.get(*n).map(|item| item.get()),
        PathPart::Key(wanted) => {
            let mut found = None;
            let mut visit = |key: Cow<'a, str>, value| {
                found = (key == *wanted).then_some(value);
                if found.is_some() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            };
            members(text, &mut visit).ok().and(found)
        }
    })
}

/// Converts a JSON value to a label value: strings are unquoted, null is empty, anything else is verbatim.
pub(super) fn text_of(value: &str) -> Cow<'_, str> {
    match value.as_bytes().first() {
        Some(b'"') => unquote_start(value).map(|(text, _)| text).unwrap_or_default(),
        Some(b'n') => Cow::Borrowed(""),
        _ => Cow::Borrowed(value),
    }
}
