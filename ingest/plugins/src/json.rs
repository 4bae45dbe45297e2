//! Reads and writes the members of flat JSON objects without copying them.

use std::borrow::Cow;
use std::fmt;

use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;

/// A name and its unparsed value.
pub(crate) type Member<'a> = (Cow<'a, str>, &'a RawValue);

/// A string that is copied only if it has escapes.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

struct MemberCollector<'m, 'a>(&'m mut Vec<Member<'a>>);

impl<'a> Visitor<'a> for MemberCollector<'_, 'a> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<(), A::Error> {
        while let Some((Text(name), value)) = map.next_entry()? {
            self.0.push((name, value));
        }
        Ok(())
    }
}

/// Replaces `members` with those of an object, sorted by name. Of duplicate names, the last one wins.
pub(crate) fn read_members<'a>(object: &'a RawValue, members: &mut Vec<Member<'a>>) -> serde_json::Result<()> {
    members.clear();
    serde_json::Deserializer::from_str(object.get()).deserialize_map(MemberCollector(members))?;
    if !members.is_sorted_by(|a, b| a.0 < b.0) {
        members.reverse();
        members.sort_by(|a, b| a.0.cmp(&b.0));
        members.dedup_by(|a, b| a.0 == b.0);
    }
    Ok(())
}

/// Returns `None` if the value is not a string.
pub(crate) fn text_of(json: &RawValue) -> Option<Cow<'_, str>> {
    let quoted = json.get().strip_prefix('"')?.strip_suffix('"')?;
    if has_special_bytes(quoted) { serde_json::from_str(json.get()).ok() } else { Some(Cow::Borrowed(quoted)) }
}

pub(crate) fn write_text(text: &str, out: &mut Vec<u8>) {
    if has_special_bytes(text) {
        return serde_json::to_writer(out, text).expect("a vector takes everything");
    }
    out.push(b'"');
    out.extend_from_slice(text.as_bytes());
    out.push(b'"');
}

/// Whether a text has bytes that JSON escapes. It does not stop at the first, so that the compiler can vectorise it.
fn has_special_bytes(text: &str) -> bool {
    text.bytes().fold(false, |found, byte| found | (byte < b' ') | (byte == b'"') | (byte == b'\\'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_sorted_and_the_last_duplicate_wins() {
        let object = serde_json::from_str(r#"{"b": 1, "a": [ ], "\u0062": 2}"#).unwrap();
        let mut members = Vec::new();
        read_members(object, &mut members).unwrap();
        let found: Vec<_> = members.iter().map(|(name, value)| (&**name, value.get())).collect();
        assert_eq!(found, [("a", "[ ]"), ("b", "2")]);
    }

    #[test]
    fn texts_are_written_as_serde_does_and_read_back() {
        for text in ('\0'..='\u{100}').map(|character| format!("a{character}n")) {
            let mut written = Vec::new();
            write_text(&text, &mut written);
            assert_eq!(written, serde_json::to_vec(&text).unwrap());
            assert_eq!(text_of(serde_json::from_slice(&written).unwrap()).unwrap(), text);
        }
    }
}
