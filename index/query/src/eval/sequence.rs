//! Matches phrases that must occur in order.

use vigil_model::Value;

use super::needle::Needle;
use super::text::with_text;

/// An ordered list of non-empty phrases.
#[derive(Clone, Debug)]
pub(super) struct Sequence(Vec<Needle>);

impl Sequence {
    pub(super) fn new(texts: &[String]) -> Sequence {
        Sequence(texts.iter().filter(|text| !text.is_empty()).map(|text| Needle::new(text, false)).collect())
    }

    /// Whether the phrases occur in order in the text of `value`, which is neither a list nor empty.
    pub(super) fn is_in(&self, value: &Value<'_>) -> bool {
        if matches!(value, Value::Int(_) | Value::Float(_)) {
            // A number is a single word.
            return self.0.len() < 2 && self.0.iter().all(|needle| needle.is_in(value));
        }
        with_text(value, |text| {
            // Take the earliest match of each phrase, which leaves the most text for the rest.
            let mut from = 0;
            self.0.iter().all(|needle| match needle.end_after(text, from) {
                Some(end) => {
                    from = end;
                    true
                }
                None => false,
            })
        })
    }

    /// Whether the phrases may occur in a text within `bytes`.
    pub(super) fn may_be_among(&self, bytes: &[u8]) -> bool {
        self.0.iter().all(|needle| needle.may_be_among(bytes))
    }
}
