//! Secrets, which must never appear in logs, errors or test output.

use std::fmt;

use super::text::CUT;

/// A password, key, token, or a URL that contains one.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

/// The replacement for a redacted secret.
const SIGN: &str = "***";
/// Minimum length of a truncated secret's prefix that is redacted.
const PART_MIN: usize = 4;

impl Secret {
    /// Wraps a non-empty ASCII string.
    pub(crate) fn new(text: impl Into<String>) -> Secret {
        let text = text.into();
        assert!(!text.is_empty() && text.is_ascii(), "settings with another secret are refused");
        Secret(text)
    }

    /// Returns the secret's text, for building a request.
    pub fn reveal(&self) -> &str {
        &self.0
    }

    /// Redacts this secret from `text`, since receivers may echo what they were sent. Also handles a secret that was
    /// cut off by truncation.
    pub(crate) fn hide(&self, text: &str) -> String {
        text.replace(&self.0, SIGN).split_inclusive(CUT).map(|part| self.hide_cut(part)).collect()
    }

    /// Redacts a prefix of this secret that precedes the truncation mark at the end of `part`.
    fn hide_cut(&self, part: &str) -> String {
        let Some(rest) = part.strip_suffix(CUT) else { return part.to_owned() };
        let begins = |letters: &usize| rest.ends_with(&self.0[..*letters]);
        match (PART_MIN..self.0.len()).rev().find(begins) {
            Some(letters) => format!("{}{SIGN}{CUT}", &rest[..rest.len() - letters]),
            None => part.to_owned(),
        }
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(SIGN)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_hidden_even_if_truncated() {
        let secret = Secret::new("T0/B0/abcdef");
        assert_eq!(secret.hide("no T0/B0/abcdef here"), "no *** here");
        assert_eq!(secret.hide("no T0/B0/ab…; look"), "no ***…; look");
        assert_eq!(secret.hide("no T0…"), "no T0…");
        assert_eq!(format!("{secret:?}"), "***");
    }
}
