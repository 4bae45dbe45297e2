//! Inhibitions: one incident suppresses the notifications of others, as a site outage does for each of its hosts.

use std::collections::BTreeMap;

use crate::Case;
use crate::label_matcher::LabelMatcher;

/// While an incident that matches `source` is ongoing, those that match `target` are not notified.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Inhibition {
    /// Matchers for the inhibiting incident.
    pub source: Vec<LabelMatcher>,
    /// Matchers for the inhibited incidents.
    pub target: Vec<LabelMatcher>,
    /// Labels that must be equal in both.
    pub equal: Vec<String>,
}

impl Inhibition {
    /// Returns the index of the first source incident for each combination of `equal` values.
    pub(crate) fn sources<'l>(
        &self,
        incidents: impl Iterator<Item = (usize, &'l Case)>,
    ) -> BTreeMap<Vec<&'l str>, usize> {
        let mut sources = BTreeMap::new();
        for (place, case) in incidents.filter(|(_, case)| passes(&self.source, case)) {
            sources.entry(self.agreeing(case)).or_insert(place);
        }
        sources
    }

    /// Returns which of `sources` inhibits an incident. A source is never inhibited itself, or two
    /// would silence each other.
    pub(crate) fn inhibits(&self, case: &Case, sources: &BTreeMap<Vec<&str>, usize>) -> Option<usize> {
        if sources.is_empty() || !passes(&self.target, case) || passes(&self.source, case) {
            return None;
        }
        sources.get(&self.agreeing(case)).copied()
    }

    fn agreeing<'l>(&self, case: &'l Case) -> Vec<&'l str> {
        self.equal.iter().map(|name| case.grouping_value(name)).collect()
    }
}

fn passes(tests: &[LabelMatcher], case: &Case) -> bool {
    tests.iter().all(|test| case.passes(test))
}
