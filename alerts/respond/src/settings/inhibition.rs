//! Inhibitions: one incident suppresses the notifications of others, as a site outage does for each of its hosts.

use std::collections::BTreeMap;

use crate::Case;
use crate::incidents::Labelled;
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
        for (place, case) in incidents {
            for host in case.by_host().filter(|host| passes(&self.source, *host)) {
                sources.entry(self.agreeing(host)).or_insert(place);
            }
        }
        sources
    }

    /// Returns which of `sources` inhibits an incident, if one does so for each of its hosts. A source is never
    /// inhibited itself, or two would silence each other.
    pub(crate) fn inhibits(&self, case: &Case, sources: &BTreeMap<Vec<&str>, usize>) -> Option<usize> {
        let source_for = |host| {
            let is_target = !sources.is_empty() && passes(&self.target, host) && !passes(&self.source, host);
            is_target.then(|| sources.get(&self.agreeing(host)).copied())?
        };
        case.by_host().map(source_for).min()?
    }

    fn agreeing<'l>(&self, host: Labelled<'l>) -> Vec<&'l str> {
        self.equal.iter().map(|name| host.grouping_value(name)).collect()
    }
}

fn passes(tests: &[LabelMatcher], host: Labelled<'_>) -> bool {
    tests.iter().all(|test| host.passes(test))
}
