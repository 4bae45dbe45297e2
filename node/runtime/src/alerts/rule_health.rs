//! Watches the rules of every kind. A rule that keeps failing, stays unknown or runs late becomes a problem of the node.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use vigil_respond::MemberProblem;

use crate::base::clock::Instant;
use crate::base::health::{Health, Problem};

/// Rules that a problem names.
const NAMED_MAX: usize = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Trouble {
    Failing,
    Unknown,
    Late,
}

/// Who evaluates a rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Evaluator {
    Detection,
    MetricRules,
    Thresholds,
}

/// Since when each rule has had its trouble.
type Troubles = BTreeMap<(Trouble, String), Instant>;

#[derive(Default)]
pub(crate) struct RuleHealth(Mutex<BTreeMap<Evaluator, Troubles>>);

impl Trouble {
    /// Returns how long it must last. A member's restart leaves rules unknown for a few minutes.
    fn patience(self) -> Duration {
        match self {
            Trouble::Failing | Trouble::Late => Duration::from_secs(2 * 60),
            Trouble::Unknown => Duration::from_secs(10 * 60),
        }
    }
}

impl RuleHealth {
    /// Replaces the troubles of one evaluator. The names are written to the log, so they must not quote data.
    pub(crate) fn note(&self, evaluator: Evaluator, troubles: impl IntoIterator<Item = (Trouble, String)>) {
        let mut all = self.0.lock();
        let known = all.entry(evaluator).or_default();
        let before = std::mem::take(known);
        for trouble in troubles {
            let since = before.get(&trouble).copied().unwrap_or_else(Instant::now);
            known.insert(trouble, since);
        }
    }

    pub(crate) fn report(&self, health: &Health) {
        let kinds = [
            (Trouble::Failing, MemberProblem::RuleFailing, "rules that keep failing"),
            (Trouble::Unknown, MemberProblem::RuleUnknown, "rules that lack data"),
            (Trouble::Late, MemberProblem::RuleLate, "rules that are evaluated late"),
        ];
        for (trouble, kind, subject) in kinds {
            let fix = "see `vigil rules health`, `vigil rules list` and `vigil workflows`";
            health
                .report(kind, self.lasting(trouble).map(|names| Problem::warning(format!("{subject}: {names}"), fix)));
        }
    }

    fn lasting(&self, trouble: Trouble) -> Option<String> {
        let all = self.0.lock();
        let lasting = all
            .values()
            .flatten()
            .filter(|((kind, _), since)| *kind == trouble && since.elapsed() >= trouble.patience());
        let names: Vec<&str> = lasting.map(|((_, name), _)| name.as_str()).collect();
        match names.len() {
            0 => None,
            1..=NAMED_MAX => Some(names.join(", ")),
            count => Some(format!("{} and {} more", names[..NAMED_MAX].join(", "), count - NAMED_MAX)),
        }
    }
}
