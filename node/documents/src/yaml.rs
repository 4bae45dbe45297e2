//! Converts between JSON values and YAML without changing a value's type.

use serde_json::Value;
use vigil_model::tree::Place;

use crate::Problem;

/// YAML wants a `?` before a longer key.
const IMPLICIT_KEY_BYTES_MAX: usize = 1024;
/// Bytes of a text with one document: four times the largest that is stored as JSON.
const ONE_DOCUMENT_BYTES_MAX: usize = 1024 * 1024;
/// Estimated memory of a parsed stream.
const PARSED_BYTES_MAX: usize = 768 * 1024 * 1024;

/// Estimates the most memory that parsing can take, from the characters that may begin a map, a list or an item.
fn parsed_bytes(text: &str) -> usize {
    text.matches(['{', ':', '?']).count() * 1024 + text.matches(['[', ',', '-']).count() * 256
}

fn too_large(message: String) -> Problem {
    Problem::Syntax { at: Place { line: 1, column: 1 }, message }
}

/// Parses a YAML stream into values, each with the place where it starts.
pub(crate) fn read_all(text: &str) -> Result<Vec<(Place, Value)>, Problem> {
    if parsed_bytes(text) > PARSED_BYTES_MAX {
        return Err(too_large("the text has too many values; split it into several files".to_owned()));
    }
    let stream = vigil_yaml::read_stream(text);
    if let Some(fault) = stream.faults.into_iter().next() {
        return Err(Problem::Syntax { at: fault.at, message: fault.message });
    }
    Ok(stream.documents.into_iter().map(|node| (node.at, vigil_yaml::to_json(node, &stream.quoted))).collect())
}

/// Parses a text with one YAML document.
pub fn read_one(text: &str) -> Result<Value, Problem> {
    if text.len() > ONE_DOCUMENT_BYTES_MAX {
        return Err(too_large(format!("the text has more than {ONE_DOCUMENT_BYTES_MAX} bytes")));
    }
    let mut documents = read_all(text)?.into_iter();
    let first = documents.next().map_or(Value::Null, |(_, value)| value);
    match documents.next() {
        Some((at, _)) => Err(Problem::Syntax { at, message: "a second document begins here".to_owned() }),
        None => Ok(first),
    }
}

/// Writes a value as YAML in block style.
pub fn to_yaml(value: &Value) -> String {
    lines(value).into_iter().map(|line| line + "\n").collect()
}

fn lines(value: &Value) -> Vec<String> {
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            // Plain values come first, so that a title is not hidden after a long list.
            let (nested, plain): (Vec<_>, Vec<_>) = fields.iter().partition(|(_, value)| is_nested(value));
            plain.into_iter().chain(nested).flat_map(|(key, value)| field(key, value)).collect()
        }
        Value::Array(items) if !items.is_empty() => items.iter().flat_map(|item| after("-", lines(item))).collect(),
        Value::String(text) if fits_block(text) => ["|"].into_iter().chain(text.lines()).map(str::to_owned).collect(),
        Value::String(text) => vec![string(text)],
        other => vec![other.to_string()],
    }
}

fn field(key: &str, value: &Value) -> Vec<String> {
    let key = string(key);
    if key.len() >= IMPLICIT_KEY_BYTES_MAX {
        return [format!("? {key}")].into_iter().chain(after(":", lines(value))).collect();
    }
    let key = key + ":";
    if is_nested(value) {
        [key].into_iter().chain(lines(value).into_iter().map(indent)).collect()
    } else {
        after(&key, lines(value))
    }
}

/// Puts the first line after `prefix` and indents the others.
fn after(prefix: &str, lines: Vec<String>) -> Vec<String> {
    let place = |(index, line)| if index == 0 { format!("{prefix} {line}") } else { indent(line) };
    lines.into_iter().enumerate().map(place).collect()
}

fn indent(line: String) -> String {
    if line.is_empty() { line } else { format!("  {line}") }
}

fn is_nested(value: &Value) -> bool {
    value.as_object().is_some_and(|it| !it.is_empty()) || value.as_array().is_some_and(|it| !it.is_empty())
}

/// Returns whether a literal block holds exactly this text.
fn fits_block(text: &str) -> bool {
    let Some(body) = text.strip_suffix('\n') else { return false };
    let is_printable = body.chars().all(|character| character == '\n' || !needs_escape(character));
    is_printable && !body.is_empty() && body.trim() == body
}

/// Writes a string without quotes where no YAML reader takes it for anything else.
fn string(text: &str) -> String {
    const RESERVED: [&str; 9] = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"];
    let is_harmless = |character: char| character.is_alphanumeric() || " _-./:=()|$*,".contains(character);
    let is_plain = text.starts_with(char::is_alphabetic)
        && text.chars().all(is_harmless)
        && !text.ends_with([' ', ':'])
        && !text.contains(": ")
        && !RESERVED.contains(&text.to_lowercase().as_str());
    if is_plain { text.to_owned() } else { quoted(text) }
}

/// Writes a JSON string, which is also YAML once the characters that only JSON allows are escaped.
fn quoted(text: &str) -> String {
    let escape = |character: char| {
        if needs_escape(character) { format!("\\u{:04x}", u32::from(character)) } else { character.to_string() }
    };
    Value::from(text).to_string().chars().map(escape).collect()
}

/// Control characters, line separators, the byte order mark and two non-characters.
fn needs_escape(character: char) -> bool {
    character.is_control() || matches!(character, '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    #[test]
    fn quotes_decide_between_strings_and_other_types() {
        let read = read_one("a: 12\nb: '12'\nc: true\nd: \"null\"\ne: -1h\nf:\n");
        assert_eq!(read, Ok(json!({"a": 12, "b": "12", "c": true, "d": "null", "e": "-1h", "f": null})));
    }

    fn any_value() -> impl Strategy<Value = Value> {
        let text = "[a1 :#\n\t\"'|é\u{7f}\u{85}\u{2028}\u{feff}-]{0,8}|true|null|\\PC{0,4}";
        let scalar = prop_oneof![text.prop_map(Value::from), any::<i64>().prop_map(Value::from), Just(Value::Null)];
        scalar.prop_recursive(3, 16, 3, move |inner| {
            let fields = prop::collection::btree_map(text, inner.clone(), 0..3);
            prop_oneof![prop::collection::vec(inner, 0..3).prop_map(Value::from), fields.prop_map(Value::from_iter)]
        })
    }

    proptest! {
        #[test]
        fn every_value_is_read_as_it_was_written(value in any_value()) {
            let document = json!({ "content": value });
            let text = to_yaml(&document);
            prop_assert_eq!(read_one(&text), Ok(document), "{}", text);
        }
    }
}
