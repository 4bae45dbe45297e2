//! Tests whether a whole value is in a set of texts.

use std::collections::BTreeSet;

use vigil_model::Value;

use super::text::with_text;

/// Texts to look up.
#[derive(Clone, Debug)]
pub(super) struct Texts {
    texts: BTreeSet<Box<str>>,
    /// Length of the longest text. Longer values are not looked up.
    longest: usize,
    /// Whether the set includes the empty text, so that empty values match.
    pub(super) has_empty: bool,
}

impl Texts {
    pub(super) fn new(values: &[String]) -> Texts {
        let texts: BTreeSet<Box<str>> =
            values.iter().filter(|text| !text.is_empty()).map(|text| text.as_str().into()).collect();
        let longest = texts.iter().map(|text| text.len()).max().unwrap_or(0);
        Texts { texts, longest, has_empty: values.iter().any(String::is_empty) }
    }

    #[inline]
    pub(super) fn has(&self, value: &Value<'_>) -> bool {
        with_text(value, |text| text.len() <= self.longest && self.texts.contains(text))
    }
}
