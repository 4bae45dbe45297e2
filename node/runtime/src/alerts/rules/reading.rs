//! Reads the rules for events and those for metrics, which are stored alike and read by different crates.

use std::sync::Arc;

use vigil_detect::{Refused, Rule, RuleReader};
use vigil_metrics::rules::{Group, read_file};
use vigil_model::tree::Fault;

/// What some texts contain.
pub struct ReadRules {
    /// The rules for events.
    pub rules: Vec<Rule>,
    /// The rules for metrics.
    pub groups: Vec<Arc<Group>>,
    pub refused: Vec<Refused>,
    pub warnings: Vec<Refused>,
}

/// Reads texts, given with their names. They are read together, because a correlation refers to rules in other texts.
pub fn read_rules<'t>(texts: impl IntoIterator<Item = (&'t str, &'t str)>) -> ReadRules {
    let mut reader = RuleReader::default();
    texts.into_iter().for_each(|(name, text)| reader.read(name, text));
    let metric_files = reader.take_metric_files();
    let warnings = reader.warnings().to_vec();
    let (rules, refused) = reader.finish();
    let mut all = ReadRules { rules, groups: Vec::new(), refused, warnings };
    for file in metric_files {
        let read = read_file(&file.name, &file.documents);
        let located = |Fault { at, message }| Refused { text: file.name.clone(), at, message };
        all.groups.extend(read.groups.into_iter().map(Arc::new));
        all.refused.extend(read.faults.into_iter().map(located));
        all.warnings.extend(read.warnings.into_iter().map(located));
    }
    all
}
