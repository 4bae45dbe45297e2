//! Finds the durations in a rule that the releases up to `375b0c6` cannot read.
//!
//! Their status warns of an unreadable check, workflow, route or fleet setting, but not of an unreadable rule.

use vigil_lifecycle::Timing;
use vigil_model::tree::Content;
use vigil_model::units::DurationTerm;

const KEYS: [&str; 5] = ["window", "grace", "remember", "learn", "baseline"];
/// Those releases read a single number with one of these.
const EARLIER_UNITS: [&str; 8] = ["ms", "s", "m", "min", "h", "d", "w", "y"];

pub(super) fn has_newer_duration(rule: &str) -> bool {
    // This spares parsing thousands of Sigma rules again.
    if !rule.contains("when") {
        return false;
    }
    let Some(Content::Map(entries)) = vigil_yaml::read(rule).0.map(|root| root.content) else { return false };
    let mut durations = entries.iter().filter(|entry| KEYS.contains(&entry.key.as_str()));
    entries.iter().any(|entry| Timing::KEYS.contains(&entry.key.as_str()))
        || durations.any(|entry| matches!(&entry.value.content, Content::Scalar(text) if is_newer(text)))
}

fn is_newer(text: &str) -> bool {
    let Some((first, rest)) = DurationTerm::split(text.trim().trim_start_matches("weighted ")) else { return false };
    !rest.is_empty() || !EARLIER_UNITS.iter().any(|unit| unit.eq_ignore_ascii_case(first.unit))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn several_terms_and_long_units_are_newer() {
        let has = |line: &str| has_newer_duration(&format!("when: count > 1\n{line}"));
        assert!(["window: 1h30m", "remember: 7 days", "baseline: weighted 1d12h"].into_iter().all(has));
        assert!(!["window: 1.5H", "grace: 5 min", "baseline: daily", "title: 1h30m"].into_iter().any(has));
    }
}
