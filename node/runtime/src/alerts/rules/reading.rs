//! Reads the rules for events and those for metrics, which are stored alike and read by different crates.

use std::sync::Arc;

use vigil_detect::{Refused, Rule, RuleReader};
use vigil_metrics::limits::RULES_BYTES_MAX;
use vigil_metrics::rules::{Group, read_file};
use vigil_model::tree::Fault;
use vigil_query::RegexBudget;
use vigil_yaml::limits::FAULTS_MAX;

/// What some texts contain.
pub struct ReadRules {
    /// The rules for events.
    pub rules: Vec<Rule>,
    /// The rules for metrics.
    pub groups: Vec<Arc<Group>>,
    pub refused: Vec<Refused>,
    pub warnings: Vec<Refused>,
    /// The largest fraction that they take of a budget that all rules share.
    pub load: f64,
}

/// Reads texts, given with their names. They are read together, because a correlation refers to rules in other texts.
pub fn read_rules<'t>(texts: impl IntoIterator<Item = (&'t str, &'t str)>) -> ReadRules {
    let mut reader = RuleReader::default();
    let mut regexes = RegexBudget::of_rules();
    texts.into_iter().for_each(|(name, text)| regexes.cover(|| reader.read(name, text)));
    let metric_files = reader.take_metric_files();
    let warnings = reader.warnings().to_vec();
    let (rules, refused) = reader.finish();
    let mut all = ReadRules { rules, groups: Vec::new(), refused, warnings, load: 0.0 };
    let mut bytes = 0;
    for file in metric_files {
        let read = regexes.cover(|| read_file(&file.name, &file.documents, bytes));
        bytes = read.bytes;
        let located = |Fault { at, message }| Refused { text: file.name.clone(), at, message };
        all.groups.extend(read.groups.into_iter().map(Arc::new));
        all.refused.extend(read.faults.into_iter().take(FAULTS_MAX).map(located));
        all.warnings.extend(read.warnings.into_iter().map(located));
    }
    all.load = regexes.load().max(bytes as f64 / RULES_BYTES_MAX as f64);
    all
}
