//! Matches any of several phrases. Large sets are searched in a single pass over the value.

use std::collections::BTreeSet;

use vigil_model::Value;

use super::needle::Needle;
use super::prefilters::Prefilters;
use super::text::with_text;

/// A set of non-empty phrases.
#[derive(Clone, Debug)]
pub(super) struct AnyOf {
    needles: Vec<Needle>,
    many: Option<Many>,
}

/// Search structures for a large set of phrases.
#[derive(Clone, Debug)]
struct Many {
    /// Prefilter that finds the phrases that may occur in a text.
    prefilters: Prefilters,
    /// Whether the phrases can only occur in strings, so that a record's raw bytes can be searched.
    only_in_texts: bool,
    /// All phrases. A number is a single word, so it either equals a phrase or contains none.
    words: BTreeSet<String>,
}

impl AnyOf {
    pub(super) fn new<'t>(phrases: impl Iterator<Item = &'t str>) -> AnyOf {
        let needles: Vec<Needle> = phrases.map(|text| Needle::new(text, false)).collect();
        let prefilters = Prefilters::new(needles.iter().map(|needle| Some(vec![needle.part()?])));
        let words = || needles.iter().map(|needle| needle.folded().to_owned()).collect();
        let only_in_texts = !needles.iter().any(Needle::is_beyond_text);
        let many = prefilters.map(|prefilters| Many { prefilters, only_in_texts, words: words() });
        AnyOf { needles, many }
    }

    pub(super) fn needles(&self) -> &[Needle] {
        &self.needles
    }

    /// Whether a phrase may occur in a text within `bytes`, such as a whole record. No false negatives.
    #[inline]
    pub(super) fn may_be_among(&self, bytes: &[u8]) -> bool {
        match &self.many {
            Some(many) if many.only_in_texts => {
                many.prefilters.any(bytes, |needle| self.needles[needle].may_be_among(bytes))
            }
            Some(_) => true,
            None => self.needles.iter().any(|needle| needle.may_be_among(bytes)),
        }
    }

    /// Whether a phrase occurs in a non-list value.
    #[inline]
    pub(super) fn is_in(&self, value: &Value<'_>) -> bool {
        let Some(many) = &self.many else { return self.needles.iter().any(|needle| needle.is_in(value)) };
        with_text(value, |text| match value {
            Value::Int(_) | Value::Float(_) => many.words.contains(&*text.to_ascii_lowercase()),
            _ => many.prefilters.any(text.as_bytes(), |needle| self.needles[needle].is_in_text(text)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_ids_are_found_in_texts_and_numbers() {
        let ids: Vec<String> = (1_000_000..1_000_100).map(|id| id.to_string()).chain(["1e21".into()]).collect();
        let any = AnyOf::new(ids.iter().map(String::as_str));
        assert!(any.many.is_some());
        assert!(any.is_in(&Value::Int(1_000_042)) && any.is_in(&Value::Str("id=1000042;")));
        assert!(!any.is_in(&Value::Int(-1_000_042)) && !any.is_in(&Value::Int(10_000_420)));
        assert!(!any.is_in(&Value::Str("id=10000420")) && !any.is_in(&Value::Null));
        assert!(any.is_in(&Value::Bytes(&[0x1e, 0x21])));
        assert!(any.may_be_among(b"a number is no text"));
    }
}
