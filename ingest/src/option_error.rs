//! Errors in the simple options of sources and stages.

/// An option's text does not have the expected form.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum OptionError {
    /// `expected` describes the form, with an example.
    #[error("`{text}` is not {expected}")]
    Malformed { text: String, expected: &'static str },
    #[error("`{text}` is none of {}", choices.join(", "))]
    UnknownChoice { text: String, choices: &'static [&'static str] },
}

impl OptionError {
    pub(crate) fn malformed(text: &str, expected: &'static str) -> OptionError {
        OptionError::Malformed { text: text.to_owned(), expected }
    }

    pub(crate) fn unknown_choice(text: &str, choices: &'static [&'static str]) -> OptionError {
        OptionError::UnknownChoice { text: text.to_owned(), choices }
    }
}
