//! Handles letters with several encodings: `é` is one or two characters, and a Greek word ends in `ς` in lower case but
//! `Σ` in upper case.
//!
//! Texts are searched as stored. A test with such letters is expanded into each spelling of its whole text, so neither
//! the data nor the index needs to be normalized.

use icu_normalizer::{ComposingNormalizerBorrowed, DecomposingNormalizerBorrowed};

use crate::words::{fold, is_word};
use crate::{Case, FieldTest, Glob, GlobPart, Set};

impl FieldTest {
    /// Returns variants of this test for other spellings of its letters; none for most tests. A value matches if it
    /// matches this test or any variant.
    pub fn respelled(&self) -> Vec<FieldTest> {
        if !self.has_foreign_letters() {
            return Vec::new();
        }
        let folds = matches!(
            self,
            FieldTest::Phrase(_)
                | FieldTest::Prefix(_)
                | FieldTest::Substring(_, Case::Folded)
                | FieldTest::Like(_, Case::Folded)
                | FieldTest::ContainsAll(_)
                | FieldTest::ContainsAny(_)
                | FieldTest::Sequence(_)
        );
        let ways: &[fn(&str) -> String] = match folds {
            true => &[
                |text| folded(&composed(text), 'σ'),
                |text| folded(&composed(text), 'ς'),
                |text| folded(&decomposed(text), 'σ'),
                |text| folded(&decomposed(text), 'ς'),
            ],
            false => &[composed, decomposed],
        };
        let own = if folds { self.with_texts(&|text| text.chars().map(fold).collect()) } else { self.clone() };
        let mut others = Vec::new();
        for way in ways {
            let other = self.with_texts(way);
            if other != own && !others.contains(&other) {
                others.push(other);
            }
        }
        others
    }

    fn has_foreign_letters(&self) -> bool {
        let foreign = |texts: &[String]| texts.iter().any(|text| !text.is_ascii());
        match self {
            FieldTest::Phrase(text)
            | FieldTest::Prefix(text)
            | FieldTest::CasedPhrase(text)
            | FieldTest::CasedPrefix(text)
            | FieldTest::Substring(text, _)
            | FieldTest::Exact(text)
            | FieldTest::ExactPrefix(text) => !text.is_ascii(),
            FieldTest::In(Set::Values(texts))
            | FieldTest::ContainsAll(Set::Values(texts))
            | FieldTest::ContainsAny(Set::Values(texts))
            | FieldTest::Sequence(texts) => foreign(texts),
            FieldTest::Like(glob, _) => {
                glob.parts().iter().any(|part| matches!(part, GlobPart::Text(text) if !text.is_ascii()))
            }
            _ => false,
        }
    }

    /// Returns the test with `way` applied to each of its texts.
    fn with_texts(&self, way: &dyn Fn(&str) -> String) -> FieldTest {
        let all = |texts: &[String]| texts.iter().map(|text| way(text)).collect::<Vec<_>>();
        match self {
            FieldTest::Phrase(text) => FieldTest::Phrase(way(text)),
            FieldTest::Prefix(text) => FieldTest::Prefix(way(text)),
            FieldTest::CasedPhrase(text) => FieldTest::CasedPhrase(way(text)),
            FieldTest::CasedPrefix(text) => FieldTest::CasedPrefix(way(text)),
            FieldTest::Substring(text, case) => FieldTest::Substring(way(text), *case),
            FieldTest::Exact(text) => FieldTest::Exact(way(text)),
            FieldTest::ExactPrefix(text) => FieldTest::ExactPrefix(way(text)),
            FieldTest::In(Set::Values(texts)) => FieldTest::In(Set::Values(all(texts))),
            FieldTest::ContainsAll(Set::Values(texts)) => FieldTest::ContainsAll(Set::Values(all(texts))),
            FieldTest::ContainsAny(Set::Values(texts)) => FieldTest::ContainsAny(Set::Values(all(texts))),
            FieldTest::Sequence(texts) => FieldTest::Sequence(all(texts)),
            FieldTest::Like(glob, case) => {
                let mut other = Glob::default();
                glob.parts().iter().for_each(|part| match part {
                    GlobPart::Text(text) => other.push(GlobPart::Text(way(text))),
                    wild => other.push(wild.clone()),
                });
                FieldTest::Like(other, *case)
            }
            other => other.clone(),
        }
    }
}

/// Case-folds the text, using `sigma` at the end of words.
fn folded(text: &str, sigma: char) -> String {
    let mut chars = text.chars().map(fold).peekable();
    let mut out = String::with_capacity(text.len());
    while let Some(c) = chars.next() {
        let ends = chars.peek().is_none_or(|next| !is_word(*next));
        out.push(if ends && matches!(c, 'σ' | 'ς') { sigma } else { c });
    }
    out
}

/// Normalizes to Unicode NFC, which composes letters and their marks.
pub(crate) fn composed(text: &str) -> String {
    ComposingNormalizerBorrowed::new_nfc().normalize(text).into_owned()
}

/// Normalizes to Unicode NFD, which makes each mark a separate character.
pub(crate) fn decomposed(text: &str) -> String {
    DecomposingNormalizerBorrowed::new_nfd().normalize(text).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn letters_decompose_and_recompose() {
        for (whole, parts) in [
            ("é", "e\u{301}"),
            ("ộ", "o\u{323}\u{302}"),
            ("Ά", "Α\u{301}"),
            ("й", "и\u{306}"),
            ("が", "か\u{3099}"),
            ("한글", "\u{1112}\u{1161}\u{11ab}\u{1100}\u{1173}\u{11af}"),
        ] {
            assert_eq!((decomposed(whole).as_str(), composed(parts).as_str()), (parts, whole));
        }
    }

    #[test]
    fn only_letters_with_another_form_are_searched_twice() {
        let others = |text: &str| FieldTest::Phrase(text.to_owned()).respelled().len();
        assert_eq!([others("Error"), others("ß"), others("日本"), others("é"), others("ΟΔΟΣ")], [0, 0, 0, 1, 1]);
        let exact = |text: &str| FieldTest::Exact(text.to_owned()).respelled();
        assert_eq!((exact("ΟΔΟΣ"), exact("É")), (Vec::new(), vec![FieldTest::Exact("E\u{301}".to_owned())]));
    }
}
