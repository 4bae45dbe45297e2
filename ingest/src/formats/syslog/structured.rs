//! Parses RFC 5424 structured data: `[id name="value" …][id …]`.
//!
//! Nothing is lost: a repeated parameter keeps all its values in a list, an element without parameters becomes an empty
//! string, and anything malformed stays in the message.

use vigil_model::syslog::unescaped;
use vigil_model::{List, Value, quoted};

use crate::Refusal;
use crate::draft::Draft;
use crate::limits::SYSLOG_NAME_BYTES_MAX;

const PREFIX: &str = "log.syslog.structured_data.";

/// A raw parameter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Param<'a> {
    id: &'a str,
    /// Empty for an element without parameters.
    name: &'a str,
    /// Still escaped.
    value: &'a str,
}

/// Parses all leading elements. Returns them with the text after the last complete one.
pub(super) fn read(mut text: &str) -> (Vec<Param<'_>>, &str) {
    let mut params = Vec::new();
    while let Some(rest) = element(text, &mut params) {
        text = rest;
    }
    (params, text)
}

/// Adds each parameter as a field.
pub(super) fn put(mut params: Vec<Param<'_>>, draft: &mut Draft<'_>) -> Result<(), Refusal> {
    // The stable sort groups equal names and keeps their values in order.
    params.sort_by_key(|param| (param.id, param.name));
    let mut path = String::from(PREFIX);
    let mut plain = String::new();
    for same in params.chunk_by(|a, b| (a.id, a.name) == (b.id, b.name)) {
        path.truncate(PREFIX.len());
        path.push_str(same[0].id);
        if !same[0].name.is_empty() {
            path.push('.');
            path.push_str(same[0].name);
        }
        match same {
            [one] => draft.text(&path, unescaped(one.value, &mut plain))?,
            several => {
                let mut items = Vec::new();
                several.iter().for_each(|param| Value::Str(unescaped(param.value, &mut plain)).encode(&mut items));
                draft.put(&path, Value::List(List::from_encoded(&items)))?;
            }
        }
    }
    Ok(())
}

/// Parses one element. Adds no parameter if it returns `None`.
fn element<'a>(text: &'a str, params: &mut Vec<Param<'a>>) -> Option<&'a str> {
    let before = params.len();
    let end = parameters(text, params);
    if end.is_none() {
        params.truncate(before);
    }
    end
}

fn parameters<'a>(text: &'a str, params: &mut Vec<Param<'a>>) -> Option<&'a str> {
    let (id, mut rest) = name(text.strip_prefix('[')?)?;
    let before = params.len();
    if id.ends_with(':') {
        return with_colons(&text[1..], params);
    }
    loop {
        rest = rest.trim_start_matches(' ');
        if let Some(end) = rest.strip_prefix(']') {
            if params.len() == before {
                params.push(Param { id, name: "", value: "" });
            }
            return Some(end);
        }
        let (name, after) = name(rest)?;
        let inner = after.strip_prefix("=\"")?;
        let end = quoted::end(inner)?;
        params.push(Param { id, name, value: &inner[..end] });
        rest = &inner[end + 1..];
    }
}

/// Parses Check Point's variant: `action:"Drop"; proto:"6"]`.
fn with_colons<'a>(mut text: &'a str, params: &mut Vec<Param<'a>>) -> Option<&'a str> {
    loop {
        let (name, rest) = text.split_once(":\"")?;
        let end = quoted::end(rest)?;
        params.push(Param { id: "checkpoint", name, value: &rest[..end] });
        text = rest[end + 1..].trim_start_matches([';', ' ']);
        if let Some(end) = text.strip_prefix(']') {
            return Some(end);
        }
    }
}

/// Splits off a structured data name.
fn name(text: &str) -> Option<(&str, &str)> {
    let is_end = |byte: u8| matches!(byte, b'=' | b' ' | b']' | b'"' | 0..=31 | 127);
    let end = text.bytes().take(SYSLOG_NAME_BYTES_MAX + 1).position(is_end)?;
    (end > 0).then(|| text.split_at(end))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn elements_are_read_up_to_the_first_invalid_one() {
        let (params, rest) = read(r#"[a@1 x="1" y="q\"]\]"][b][c x="open] text"#);
        let param = |id, name, value| Param { id, name, value };
        assert_eq!(params, [param("a@1", "x", "1"), param("a@1", "y", r#"q\"]\]"#), param("b", "", "")]);
        assert_eq!(rest, r#"[c x="open] text"#);
        assert_eq!(read("[] x"), (vec![], "[] x"));
        assert_eq!(read(&format!("[{}]", "x".repeat(SYSLOG_NAME_BYTES_MAX + 1))).0, []);
    }

    proptest! {
        #[test]
        fn escaped_values_round_trip(value in "[a-z\"\\\\\\] é]{0,20}") {
            let escaped: String = value
                .chars()
                .flat_map(|c| if "\"\\]".contains(c) { vec!['\\', c] } else { vec![c] })
                .collect();
            let text = format!("[id name=\"{escaped}\"]rest");
            let (params, rest) = read(&text);
            prop_assert_eq!((params.len(), rest), (1, "rest"));
            let mut plain = String::new();
            prop_assert_eq!(unescaped(params[0].value, &mut plain), value);
        }
    }
}
