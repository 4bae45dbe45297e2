//! Computes the risk score of a host, user or other entity from its episodes.

use std::collections::BTreeSet;

use vigil_model::Severity;

use crate::Confidence;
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

/// What the risk takes from one episode.
#[derive(Clone, Copy, Debug)]
pub struct Factors<'a> {
    pub severity: Severity,
    pub confidence: Confidence,
    /// The tags of its rule.
    pub tags: &'a [String],
}

/// The combined risk of one entity's episodes, independent of their order.
#[derive(Clone, Debug, PartialEq)]
pub struct Risk {
    /// 0 to 100. The most severe episode weighs most, and many mild ones never outweigh a few severe ones.
    pub score: f64,
    /// Number of distinct ATT&CK tactics in the rules' tags. More tactics suggest an attack in progress.
    pub tactics: usize,
    /// The position of each episode that counts, with the points that it adds to the score, the most first.
    pub parts: Vec<(usize, f64)>,
}

impl Risk {
    /// Computes the risk. Only the [`RISK_EPISODES_MAX`] weightiest episodes count.
    pub fn of<'a>(episodes: impl IntoIterator<Item = Factors<'a>>) -> Risk {
        let mut parts = Vec::new();
        let mut tactics = BTreeSet::new();
        for (position, Factors { severity, confidence, tags }) in episodes.into_iter().enumerate() {
            parts.push((position, score(severity) * f64::from(confidence.percent()) / 100.0));
            tactics.extend(tags.iter().filter_map(|tag| tactic(tag)));
        }
        parts.sort_by(|a, b| b.1.total_cmp(&a.1));
        parts.truncate(RISK_EPISODES_MAX);
        for ((_, points), place) in parts.iter_mut().zip((1_u32..).map(f64::from)) {
            *points /= place * place.sqrt() * WEIGHTS;
        }
        Risk { score: parts.iter().map(|(_, points)| points).sum(), tactics: tactics.len(), parts }
    }

    /// Returns the score of an entity whose criticality has this weight.
    pub fn weighted(&self, weight: f64) -> f64 {
        (self.score * weight).min(100.0)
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
        Risk::of(owned.iter().map(|(severity, tags)| Factors {
            severity: *severity,
            confidence: Confidence::FULL,
            tags,
        }))
    }

    #[test]
    fn confidence_and_criticality_weigh_the_score() {
        let episode = |severity, confidence: &str| Factors {
            severity,
            confidence: confidence.parse().expect("a confidence"),
            tags: &[],
        };
        let risk = Risk::of([episode(Severity::Critical, "20%"), episode(Severity::Medium, "High")]);
        let parts: Vec<String> =
            risk.parts.iter().map(|(position, points)| format!("{position}: {points:.1}")).collect();
        assert_eq!(parts, ["1: 19.1", "0: 2.7"]);
        assert_eq!([0.5, 1.0, 2.0, 9.0].map(|weight| risk.weighted(weight).round()), [11.0, 22.0, 44.0, 100.0]);
        assert!(["101", "0.8", "sure", ""].iter().all(|text| text.parse::<Confidence>().is_err()));
    }

    #[test]
    fn the_order_of_episodes_does_not_matter() {
        let one = risk(&[(Severity::Low, &[]), (Severity::Critical, &[]), (Severity::Medium, &[])]);
        let other = risk(&[(Severity::Critical, &[]), (Severity::Medium, &[]), (Severity::Low, &[])]);
        assert_eq!(one.score, other.score);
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
