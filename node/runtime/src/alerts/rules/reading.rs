//! Reads the rules for events and those for metrics, which are stored alike and read by different crates.

use std::collections::BTreeMap;
use std::sync::Arc;

use vigil_detect::{Refused, Rule, RuleReader};
use vigil_metrics::limits::RULES_BYTES_MAX;
use vigil_metrics::rules::{Group, read_file};
use vigil_model::tree::Fault;
use vigil_query::RegexBudget;
use vigil_yaml::limits::FAULTS_MAX;

use crate::node::documents::crash_guard;

/// What some texts contain.
pub struct ReadRules {
    /// The rules for events.
    pub rules: Vec<Rule>,
    /// The name of the text that each of those is in, by its id.
    pub texts_by_rule: BTreeMap<String, String>,
    /// The rules for metrics.
    pub groups: Vec<Arc<Group>>,
    pub refused: Vec<Refused>,
    pub warnings: Vec<Refused>,
    /// The largest fraction that they take of a budget that all rules share.
    pub load: f64,
}

/// Reads texts, given with their names. They are read together, because a correlation refers to rules in other texts.
pub fn read_rules<'t>(texts: impl IntoIterator<Item = (&'t str, &'t str)>) -> ReadRules {
    read_each(texts, |_, _, work| work())
}

/// Like [`read_rules`], for stored texts by their ids. Leaves out those that the [`crash_guard`] sets aside.
pub(super) fn read_stored_rules(texts: &BTreeMap<&str, &str>) -> ReadRules {
    let pairs = texts.iter().map(|(id, text)| (*id, *text));
    read_each(pairs, |step, id, work| _ = crash_guard::read(step, texts[id], work))
}

/// `perform` gets the name of a step, that of a text, and the work.
fn read_each<'t>(
    texts: impl IntoIterator<Item = (&'t str, &'t str)>,
    perform: impl Fn(&str, &str, &mut dyn FnMut()),
) -> ReadRules {
    let mut reader = RuleReader::default();
    let mut regexes = RegexBudget::of_rules();
    for (name, text) in texts {
        perform("rule", name, &mut || regexes.cover(|| reader.read(name, text)));
    }
    let metric_files = reader.take_metric_files();
    let warnings = reader.warnings().to_vec();
    let texts_by_rule = reader.texts_by_rule();
    let (rules, refused) = reader.finish();
    let mut all = ReadRules { rules, texts_by_rule, groups: Vec::new(), refused, warnings, load: 0.0 };
    let mut bytes = 0;
    for file in metric_files {
        perform("metric-rule", &file.name, &mut || {
            let read = regexes.cover(|| read_file(&file.name, &file.documents, bytes));
            bytes = read.bytes;
            let located = |Fault { at, message }| Refused { text: file.name.clone(), at, message };
            all.groups.extend(read.groups.into_iter().map(Arc::new));
            all.refused.extend(read.faults.into_iter().take(FAULTS_MAX).map(located));
            all.warnings.extend(read.warnings.into_iter().map(located));
        });
    }
    all.load = regexes.load().max(bytes as f64 / RULES_BYTES_MAX as f64);
    all
}
