//! Computes the risk score of a host, user or other entity from its episodes.

use std::collections::BTreeSet;

use vigil_model::Severity;

use crate::limits::RISK_EPISODES_MAX;

/// The limit of the series 1/1^1.5 + 1/2^1.5 + …, so that infinitely many critical episodes would score 100.
const WEIGHTS: f64 = 2.612_375_348_685_488;

/// The ATT&CK Enterprise tactics, as written after `attack.` in rule tags.
const TACTICS: [&str; 16] = [
    "reconnaissance",
    "resource-development",
    "initial-access",
    "execution",
    "persistence",
    "privilege-escalation",
    "defense-evasion",
    "stealth",
    "defense-impairment",
    "credential-access",
    "discovery",
    "lateral-movement",
    "collection",
    "command-and-control",
    "exfiltration",
    "impact",
];

/// The combined risk of one entity's episodes, independent of their order.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Risk {
    /// 0 to 100. The most severe episode weighs most, and many mild ones never outweigh a few severe ones.
    pub score: f64,
    /// Number of distinct ATT&CK tactics in the rules' tags. More tactics suggest an attack in progress.
    pub tactics: usize,
}

impl Risk {
    /// Computes the risk from the severity and rule tags of each episode. Only the [`RISK_EPISODES_MAX`] most severe
    /// count.
    pub fn of<'a>(episodes: impl IntoIterator<Item = (Severity, &'a [String])>) -> Risk {
        let mut scores = Vec::new();
        let mut tactics = BTreeSet::new();
        for (severity, tags) in episodes {
            scores.push(score(severity));
            tactics.extend(tags.iter().filter_map(|tag| tactic(tag)));
        }
        scores.sort_unstable_by(|a, b| b.total_cmp(a));
        let places = (1..=RISK_EPISODES_MAX).map(|place| place as f64);
        let sum: f64 = scores.iter().zip(places).map(|(score, place)| score / (place * place.sqrt())).sum();
        Risk { score: sum / WEIGHTS, tactics: tactics.len() }
    }
}

fn score(severity: Severity) -> f64 {
    match severity {
        Severity::Informational => 1.0,
        Severity::Low => 20.0,
        Severity::Medium => 50.0,
        Severity::High => 75.0,
        Severity::Critical => 100.0,
    }
}

fn tactic(tag: &str) -> Option<&'static str> {
    let named = tag.strip_prefix("attack.")?.replace('_', "-");
    TACTICS.into_iter().find(|tactic| *tactic == named)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn risk(episodes: &[(Severity, &[&str])]) -> Risk {
        let owned: Vec<(Severity, Vec<String>)> = episodes
            .iter()
            .map(|(severity, tags)| (*severity, tags.iter().map(|tag| (*tag).to_owned()).collect()))
            .collect();
        Risk::of(owned.iter().map(|(severity, tags)| (*severity, tags.as_slice())))
    }

    #[test]
    fn the_order_of_episodes_does_not_matter() {
        let one = risk(&[(Severity::Low, &[]), (Severity::Critical, &[]), (Severity::Medium, &[])]);
        let other = risk(&[(Severity::Critical, &[]), (Severity::Medium, &[]), (Severity::Low, &[])]);
        assert_eq!(one, other);
    }

    #[test]
    fn the_worst_episode_weighs_most_and_risk_is_capped_at_a_hundred() {
        assert_eq!(risk(&[]).score, 0.0);
        let critical = risk(&[(Severity::Critical, &[])]).score;
        assert!((38.2..38.4).contains(&critical), "{critical}");
        let many = |severity, count| risk(&vec![(severity, &[][..]); count]).score;
        assert!(many(Severity::Low, 1_000) < critical);
        let all = many(Severity::Critical, 5_000);
        assert!((95.0..=100.0).contains(&all), "{all}");
    }

    #[test]
    fn tactics_count_once_and_techniques_do_not_count() {
        let episodes: [(Severity, &[&str]); 2] = [
            (Severity::Low, &["attack.execution", "attack.t1059", "attack.privilege_escalation"]),
            (Severity::Low, &["attack.execution", "attack.privilege-escalation", "cve.2021-44228"]),
        ];
        assert_eq!(risk(&episodes).tactics, 2);
    }
}
