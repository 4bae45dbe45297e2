//! Ages such as `6M`, which count as minutes but may be meant as months. Nothing is deleted by a guess.
//!
//! New settings with such an age are refused. A node that has one already must still start, so there it is a warning.

use std::collections::BTreeSet;
use std::time::Duration;

use vigil_fate::rules::AmbiguousAge;

use crate::{Loaded, Problem, Severity, Value, Values};

/// Stands in where an age cannot be left out. No event is this old.
pub(crate) const NEVER: Duration = Duration::from_secs(100 * 365 * 86_400);

/// Warns of the ambiguous ages and other durations outside the section `retention`.
pub(crate) fn check(values: &Values) -> impl Iterator<Item = Problem> {
    values.iter().filter_map(|(path, found)| match &found.value {
        Value::AmbiguousAge(text) => Some(Problem::ambiguous(found.origin.clone(), AmbiguousAge::new(path, text))),
        Value::AmbiguousDuration(text, _) => {
            let message = format!("`{path}`: `{text}` counts as minutes, not months; {}", AmbiguousAge::ADVICE);
            Some(Problem::warning(found.origin.clone(), message))
        }
        _ => None,
    })
}

impl Loaded {
    /// Returns the ambiguous ages outside the section `retention`, which only a restart changes.
    pub fn fixed_ambiguous_ages(&self) -> BTreeSet<AmbiguousAge> {
        check(&self.values).filter_map(|problem| problem.ambiguous_age).collect()
    }

    /// Makes each ambiguous age an error, unless it is `in_force` already.
    pub fn refuse_ambiguous_ages(&mut self, in_force: &BTreeSet<AmbiguousAge>) {
        for problem in &mut self.problems {
            if let Some(age) = &problem.ambiguous_age
                && !in_force.contains(age)
            {
                problem.severity = Severity::Error;
                problem.message = age.refusal();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use vigil_model::Class;

    use super::*;
    use crate::{Layers, load};
    use vigil_fate::rules::ClassRule;

    fn loaded(text: &str) -> Loaded {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        let loaded = load(&Layers { files: vec![file.path().into()], ..Layers::default() });
        assert!(!loaded.has_errors(), "{:?}", loaded.problems);
        loaded
    }

    #[test]
    fn ambiguous_rules_load_without_their_ages() {
        let rules = "retention: {logs: {age: 6M}, traces: {age: 40d12h}, keep: [{where: a, age: 1y6M}]}";
        let rules = loaded(&format!("{rules}\narchive: {{to: 'file:///cold', keep: 90d}}")).settings().retention;
        assert_eq!(rules.classes[&Class::Logs], ClassRule::default());
        assert_eq!(rules.classes[&Class::Traces].age, Some(Duration::from_secs(972 * 3_600)));
        assert_eq!((rules.keep[0].age, rules.ambiguous.len()), (NEVER, 2));
    }

    #[test]
    fn other_ambiguous_ages_delete_nothing() {
        let loaded = loaded(
            "storage: {peer_age: 6M, prune_headers: true, prune_headers_after: 6M}\n\
             archive: {to: 'file:///cold', after: 1M, keep_local: 2M, keep: 6M}",
        );
        assert_eq!(loaded.fixed_ambiguous_ages().len(), 4);
        let crate::Settings { storage, cold_storage, .. } = loaded.settings();
        assert_eq!((storage.peer_age, cold_storage.keep), (None, None));
        assert_eq!((storage.prune_after, cold_storage.keep_local), (NEVER, NEVER));
        assert_eq!(cold_storage.after, Duration::from_secs(60), "it only copies");
    }

    #[test]
    fn a_duration_that_deletes_no_events_counts_as_minutes_with_a_warning() {
        let mut loaded = loaded("privacy: {late_window: 6M, deadline: 6m}");
        loaded.refuse_ambiguous_ages(&BTreeSet::new());
        assert_eq!(loaded.settings().privacy.late_ms, 360_000);
        let [problem] = &loaded.problems[..] else { panic!("{:?}", loaded.problems) };
        assert_eq!(problem.severity, Severity::Warning);
        assert!(problem.message.starts_with("`privacy.late_window`: `6M` counts as minutes"), "{}", problem.message);
    }

    #[test]
    fn an_ambiguous_grace_period_does_not_end() {
        let rules = loaded("retention: {grace: 1M, logs: {age: 30d}}").settings().retention;
        assert_eq!((rules.grace(), rules.ambiguous.len()), (NEVER, 1));
    }

    #[test]
    fn a_clarified_rule_can_outlast_the_archive() {
        let rules = loaded("retention: {logs: {age: 30d}, keep: [{where: a, age: 180d}]}").settings().retention;
        let outlasts = |days: u64| rules.keep_longer_than(Class::Logs, Duration::from_secs(days * 86_400));
        assert_eq!([90, 180].map(outlasts), [true, false]);
    }

    #[test]
    fn only_a_new_ambiguous_age_is_refused() {
        let in_force = loaded("retention: {logs: {age: 6M}}").settings().retention.ambiguous;
        for (text, is_refused) in [
            ("retention: {audit: {age: 1y}, logs: {age: 6M}}", false),
            ("retention: {logs: {age: 6m}}", false),
            ("retention: {logs: {age: 7M}}", true),
            ("archive: {keep: 6M}", true),
        ] {
            let mut changed = loaded(text);
            changed.refuse_ambiguous_ages(&in_force);
            assert_eq!(changed.has_errors(), is_refused, "{text}");
        }
    }
}
