//! Label matchers and label filters.

use serde::{Deserialize, Serialize};

use super::Conversion;
use super::NameList;
use crate::BadPattern;
use crate::regex_budget::validate_alone;
use crate::wire::nested;
use crate::{IpRange, Pattern};

/// One test of the selector.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LabelMatcher {
    pub label: String,
    /// Test on the label's value. A missing label counts as empty.
    pub test: TextTest,
}

/// A test of a text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TextTest {
    /// `=`
    Equal(String),
    /// `!=`
    NotEqual(String),
    /// `=~`
    Matches(Whole),
    /// `!~`
    NotMatches(Whole),
    /// `=~`, with more names than a compiled expression can hold.
    Listed(NameList),
    /// The same for `!~`.
    NotListed(NameList),
}

/// A regular expression that must match the whole text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Whole {
    /// The source text, without anchors.
    text: String,
    anchored: Pattern,
}

impl Whole {
    /// Compiles the pattern.
    pub fn new(text: &str) -> Result<Whole, BadPattern> {
        // Compile it alone first, so that the wrapper cannot make `a)|(b` valid.
        let alone = validate_alone(|| crate::logql::re2::compile(text))?;
        Whole::anchoring(alone.text(), alone.text())
    }

    /// Like [`Whole::new`], but `\d`, `\s`, `\w` and `\b` know only ASCII, as in Prometheus.
    pub fn with_ascii_classes(text: &str) -> Result<Whole, BadPattern> {
        let alone = validate_alone(|| crate::logql::re2::compile_with_ascii_classes(text))?;
        Whole::anchoring(text, alone.text())
    }

    fn anchoring(text: &str, pattern: &str) -> Result<Whole, BadPattern> {
        Ok(Whole { text: text.to_owned(), anchored: Pattern::new(&format!("^(?s:{pattern})$"))? })
    }

    /// Returns the source text, without anchors.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns the anchored pattern.
    pub fn pattern(&self) -> &Pattern {
        &self.anchored
    }
}

impl TextTest {
    /// Whether the text matches.
    pub fn holds(&self, text: &str) -> bool {
        match self {
            TextTest::Equal(own) => own == text,
            TextTest::NotEqual(own) => own != text,
            TextTest::Matches(whole) => whole.anchored.regex().is_match(text),
            TextTest::NotMatches(whole) => !whole.anchored.regex().is_match(text),
            TextTest::Listed(list) => list.matches(text),
            TextTest::NotListed(list) => !list.matches(text),
        }
    }
}

/// A label filter expression after the selector: `| a="b" and (c > 5 or d = ip("10.0.0.0/8"))`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum LabelFilter {
    /// All parts match. Written with `and`, `,` or no separator.
    And(#[serde(deserialize_with = "nested")] Vec<LabelFilter>),
    /// At least one part matches.
    Or(#[serde(deserialize_with = "nested")] Vec<LabelFilter>),
    /// A text test. A missing label counts as empty.
    Text(LabelMatcher),
    /// A numeric comparison. A missing label does not match.
    Number {
        label: String,
        operator: NumberOperator,
        /// The value to compare with.
        quantity: Quantity,
    },
    /// `addr = ip("10.0.0.0/8")`
    Ip {
        label: String,
        /// `!=`
        negated: bool,
        /// The address range as written.
        text: String,
        /// The parsed address range.
        range: IpRange,
    },
}

/// A numeric comparison operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NumberOperator {
    /// `==`, `=`
    Equal,
    /// `!=`
    NotEqual,
    /// `<`
    Less,
    /// `<=`
    LessOrEqual,
    /// `>`
    Greater,
    /// `>=`
    GreaterOrEqual,
}

impl NumberOperator {
    /// Applies the comparison. NaN satisfies only `NotEqual`.
    pub fn holds(self, own: f64, other: f64) -> bool {
        match self {
            NumberOperator::Equal => own == other,
            NumberOperator::NotEqual => own != other,
            NumberOperator::Less => own < other,
            NumberOperator::LessOrEqual => own <= other,
            NumberOperator::Greater => own > other,
            NumberOperator::GreaterOrEqual => own >= other,
        }
    }
}

/// A number with or without a unit.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Quantity {
    /// The source text: `5`, `1.5s`, `20MB`.
    pub text: String,
    /// Units applied: a duration in nanoseconds, a size in bytes.
    pub value: f64,
    /// How to parse the label that is compared with it.
    pub kind: Conversion,
}

impl Quantity {
    /// Returns the value in the unit of [`Conversion::read`], with durations in seconds.
    pub(crate) fn in_unit(&self) -> f64 {
        self.value / self.kind.divisor()
    }
}
