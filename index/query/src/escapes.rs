//! Decodes the escapes in the JSON text of an object in a list, so that the `n` of `\n` does not hide the next word.
//!
//! Filters, index terms and the prefilter of rules all take the decoded text as a further item of the list. Texts outside
//! lists are never decoded, because a backslash means nothing special in them.

use std::sync::LazyLock;

use vigil_model::Value;

/// How the stored text of an object starts, unless it is empty.
const OBJECT_START: &str = "{\"";

/// Each escape that the stored text of an object can have, without its backslash, and the character that it stands for.
/// All other characters are stored as they are, however they were sent.
static ESCAPES: LazyLock<Vec<(String, char)>> = LazyLock::new(|| {
    let short = [("\"", '"'), ("\\", '\\'), ("n", '\n'), ("t", '\t'), ("r", '\r'), ("b", '\x08'), ("f", '\x0c')];
    let others = ('\0'..' ').filter(|c| short.iter().all(|(_, meant)| meant != c));
    let long = others.map(|c| (format!("u{:04x}", u32::from(c)), c));
    short.map(|(escape, meant)| (escape.to_owned(), meant)).into_iter().chain(long).collect()
});

/// Returns the text of a list's item with its escapes decoded, or `None` unless it is an object that has some.
pub fn decoded_object(item: &Value<'_>) -> Option<String> {
    let mut rest = item.as_str().filter(|text| text.starts_with(OBJECT_START) && text.contains('\\'))?;
    let mut decoded = String::with_capacity(rest.len());
    while let Some((before, after)) = rest.split_once('\\') {
        let known = ESCAPES.iter().find_map(|(escape, meant)| Some((*meant, after.strip_prefix(escape.as_str())?)));
        let (meant, after_escape) = known.unwrap_or(('\\', after));
        decoded.push_str(before);
        decoded.push(meant);
        rest = after_escape;
    }
    decoded.push_str(rest);
    Some(decoded)
}

/// Returns what an escape can add to the start of a word in the stored text, such as `n` or `u001f`.
pub fn word_prefixes() -> impl Iterator<Item = &'static str> {
    ESCAPES.iter().filter(|(_, meant)| meant.is_control()).map(|(escape, _)| escape.as_str())
}

/// Whether these bytes may contain the text of an object.
pub(crate) fn may_have_object(bytes: &[u8]) -> bool {
    memchr::memchr_iter(b'{', bytes).any(|at| bytes[at..].starts_with(OBJECT_START.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_character_is_decoded_as_it_is_stored() {
        for c in '\0'..'\u{3000}' {
            let text = format!("\\n{c}u0000");
            let stored = serde_json::json!({ "a": text }).to_string();
            assert_eq!(decoded_object(&Value::Str(&stored)), Some(format!("{{\"a\":\"{text}\"}}")), "{c:?}");
        }
    }

    #[test]
    fn other_texts_and_unknown_escapes_stay_as_they_are() {
        let decoded = |text| decoded_object(&Value::Str(text));
        assert_eq!([r"C:\new\table", r"{1F}\new", r#"{"a":"b"}"#].map(decoded), [None, None, None]);
        assert_eq!(decoded(r#"{"\é\u00\"#).as_deref(), Some(r#"{"\é\u00\"#));
    }
}
