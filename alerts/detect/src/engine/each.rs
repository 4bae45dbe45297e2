//! Evaluates every rule in turn, as the test oracle for the index.

use vigil_model::Record;
use vigil_query::Matcher;

use super::RuleNumber;
use crate::view::{Scope, Sources};
use crate::{LogSource, Rule, View};

/// Rules compiled for evaluation one by one. Gives the same results as [`RuleSet`](crate::RuleSet), but slowly.
pub struct EachRule {
    sources: Sources,
    rules: Vec<(RuleNumber, LogSource, Matcher)>,
}

impl EachRule {
    /// Compiles the rules, skipping those that do not match single events.
    pub fn new(rules: &[Rule]) -> EachRule {
        let ready = |(n, rule): (u32, &Rule)| {
            let (source, filter) = rule.source_and_filter()?;
            Some((RuleNumber(n), source.clone(), Matcher::new(&filter.clone().with_common_fields())))
        };
        EachRule { sources: Sources::new(&mut str::to_owned), rules: (0..).zip(rules).filter_map(ready).collect() }
    }

    /// Returns the rules that match the event, in order.
    pub fn matches(&self, record: &Record<'_>) -> Vec<RuleNumber> {
        let sources = self.sources.of(&View::within(Scope::Table, *record));
        let passes = |source: &LogSource, matcher: &Matcher| {
            (*source == LogSource::default() || sources.iter().any(|event| source.takes(event)))
                && matcher.matches(&View::within(Scope::Rule(source), *record))
        };
        self.rules.iter().filter(|(_, source, matcher)| passes(source, matcher)).map(|(number, ..)| *number).collect()
    }
}
