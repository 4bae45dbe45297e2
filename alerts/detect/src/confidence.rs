//! How sure a rule is that its match is a real problem.

use std::str::FromStr;

/// A percentage, by which the incidents of a rule count towards a risk score.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Confidence(u8);

/// A text is not a confidence.
#[derive(Debug, thiserror::Error)]
#[error("a confidence is `low`, `medium`, `high`, or a percentage from 0 to 100")]
pub struct ConfidenceError;

impl Confidence {
    /// The confidence of a rule that states none.
    pub const FULL: Confidence = Confidence(100);

    pub fn percent(self) -> u8 {
        self.0
    }
}

impl FromStr for Confidence {
    type Err = ConfidenceError;

    fn from_str(text: &str) -> Result<Confidence, ConfidenceError> {
        let percent = match text.to_ascii_lowercase().as_str() {
            "low" => 50,
            "medium" => 75,
            "high" => 100,
            number => number.trim_end_matches(['%', ' ']).parse().map_err(|_| ConfidenceError)?,
        };
        if percent <= 100 { Ok(Confidence(percent)) } else { Err(ConfidenceError) }
    }
}
