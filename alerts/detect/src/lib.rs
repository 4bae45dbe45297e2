//! Detection: rules, correlations and anomalies.
//!
//! A [`Rule`] defines what to look for. Each event is matched once, on the node that accepted it, which writes findings
//! to its log. From the findings of all nodes, every node derives the same episodes.

mod confidence;
mod engine;
mod heading;
pub mod limits;
mod metric_file;
mod missing_fields;
mod path;
mod provenance;
mod read;
mod rule;
mod sigma;
mod view;

pub mod correlate;
pub mod finding;
pub mod risk;
pub mod window;

pub use confidence::{Confidence, ConfidenceError};
pub use correlate::Correlator;
pub use engine::{EachRule, RuleNumber, RuleSet, Scratch};
pub use finding::Finding;
pub use heading::{Heading, separate_rules};
pub use metric_file::{MetricFile, MetricOutline};
pub use missing_fields::{can_match, field_names};
pub use path::Keys;
pub use provenance::{Example, Provenance};
pub use read::{RULE_TEXT_BYTES_MAX, Refused, RuleReader, read};
pub use rule::{
    AnomalyTest, Baseline, Comparison, Condition, Correlate, Correlation, Figure, LogSource, Match, Rule, RuleKind,
    ValueForm, Values, Window, WindowTest,
};
pub use view::{View, as_query, candidates, is_recognised, with_site};
