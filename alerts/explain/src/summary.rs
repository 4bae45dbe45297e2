//! Writes the summary: what happened, where it started, why, and what it was not.

use crate::explanation::{Claim, Finding, RuledOut, Signal, Suspect};
use crate::limits::SENTENCES_MAX;
use crate::links;
use crate::scene::Scene;
use crate::signals::silence;
use crate::wording::{clock, list, quote, times};

/// Below this confidence, the best suspect is only a lead.
const PROBABLE: f64 = 0.4;

pub(crate) fn write(scene: &Scene<'_>, suspects: &[Suspect], others: &[Finding], ruled_out: &[RuledOut]) -> Vec<Claim> {
    let warning = "Some data could not be read, so the cause may be missing and nothing is ruled out.";
    let warning = scene.seen.is_partial.then(|| Claim::plain(warning.to_owned()));
    let mut summary: Vec<Claim> = warning.into_iter().chain(symptom(scene)).collect();
    if let Some((best, rivals)) = suspects.split_first() {
        summary.push(verdict(best));
        let of_rivals = rivals.iter().filter_map(|rival| rival.findings.first());
        summary.extend(best.findings.iter().take(2).chain(of_rivals.take(1)).map(|finding| finding.claim.clone()));
    } else {
        summary.push(no_cause(scene));
        let weak = |finding: &Finding| Claim {
            text: format!("Too little to name a cause: {}", finding.claim.text),
            ..finding.claim.clone()
        };
        summary.extend(others.first().map(weak));
    }
    if let Some(silence) = silence::of_all(scene) {
        summary.truncate(SENTENCES_MAX - 1);
        summary.push(silence);
    }
    // An entry with a link rules out single events, not its whole signal.
    let clear: Vec<&str> =
        ruled_out.iter().filter(|it| it.claim.link.is_none()).map(|it| it.signal.subject()).collect();
    if !clear.is_empty() {
        summary.push(Claim::plain(format!("Ruled out: {}.", list(&clear))));
    }
    summary.truncate(SENTENCES_MAX);
    summary
}

fn symptom(scene: &Scene<'_>) -> Option<Claim> {
    let symptom = scene.seen.symptom.as_ref()?;
    let filter = symptom.filter.as_deref().unwrap_or("*");
    let counts = format!("{} in the range and {} in the baseline", times(symptom.during), times(symptom.before));
    // Earlier matches are usual, or belong to another incident of the rule.
    let lines = || scene.symptom_lines().filter(|line| Some(line.time) >= scene.symptom_since);
    let place = lines().next().map(|line| format!(" in {}", line.source)).unwrap_or_default();
    let text = match (&symptom.incident, scene.symptom_since) {
        (Some((title, began)), _) => format!("{} began at {}.", quote(title), clock(*began)),
        (None, Some(since)) => format!("{} matches {counts}, starting at {}{place}.", quote(filter), clock(since)),
        (None, None) if symptom.during == 0 => format!("{} matches nothing in the range.", quote(filter)),
        (None, None) => format!("{} matches {counts}, which is no unusual share of all events.", quote(filter)),
    };
    let link = match lines().next() {
        Some(line) if symptom.filter.is_none() => {
            links::event(line, &links::of_source(&line.source), scene.windows.range)
        }
        _ => links::search(filter, scene.windows.whole()),
    };
    Some(Claim::new(text, lines().map(|line| &line.id), link))
}

fn verdict(best: &Suspect) -> Claim {
    let opening = if best.confidence >= PROBABLE { "It probably started in" } else { "The best lead is" };
    let text = format!("{opening} {} (confidence {:.0}%).", best.name(), best.confidence * 100.0);
    Claim { text, ..best.findings.first().map(|finding| finding.claim.clone()).unwrap_or_default() }
}

fn no_cause(scene: &Scene<'_>) -> Claim {
    let has_only_logs = scene.seen.operations.is_empty() && scene.seen.series.is_empty();
    let reason = match (scene.events_before, scene.events_during) {
        (_, 0) if has_only_logs => "the range has no data",
        (0, _) if has_only_logs => "the baseline has no data to compare with",
        _ if silence::of_all(scene).is_some() => "all sources have fallen silent together",
        _ if scene.symptom_since.is_some() => "nothing else differs enough from the baseline",
        _ => "nothing differs enough from the baseline",
    };
    Claim::new(format!("No cause found: {reason}."), [], links::search("*", scene.windows.whole()))
}

impl Signal {
    /// Returns what it looks for, in the plural.
    pub fn subject(self) -> &'static str {
        match self {
            Signal::FirstError => "new errors",
            Signal::NewPattern => "new messages",
            Signal::VanishedPattern => "vanished messages",
            Signal::ReorderedPattern => "missing or reordered steps",
            Signal::Field => "telling fields",
            Signal::Metric => "shifts in metrics",
            Signal::SlowEdge => "slow calls",
            Signal::Change => "deployments or similar changes",
            Signal::Other => "other signs",
        }
    }
}
