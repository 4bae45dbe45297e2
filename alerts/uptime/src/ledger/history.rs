//! The past verdicts of a check.

use std::collections::BTreeMap;

use vigil_model::Timestamp;

use super::votes::{Tally, Vote};
use super::{Attendance, Ledger, Timeline, Verdict};
use crate::Health;
use crate::limits::{DAY_MS, HISTORY_DAYS, HOLD_MS};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period {
    pub from: Timestamp,
    pub to: Timestamp,
}

/// Both lists ascend and have no overlaps. A period that still lasts ends at the time of asking.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// When it was down, including the confirmation periods. Each lies within an observed period.
    pub outages: Vec<Period>,
    /// When it was known to be up or down.
    pub observed: Vec<Period>,
}

impl History {
    /// Returns the share of the observed time within a period for which it was up; `None` if it was not observed.
    pub fn availability(&self, within: Period) -> Option<f64> {
        let overlap = |period: &Period| (period.to.min(within.to).0 - period.from.max(within.from).0).max(0);
        let observed: i64 = self.observed.iter().map(overlap).sum();
        let down: i64 = self.outages.iter().map(overlap).sum();
        (observed > 0).then(|| 1.0 - down as f64 / observed as f64)
    }
}

/// A time for which a node had one vote.
struct Span<'a> {
    period: Period,
    site: &'a str,
    vote: Vote,
}

impl Ledger {
    /// Returns the last 90 days.
    pub fn history(&self, check: &str, now: Timestamp) -> History {
        self.history_since(check, now.plus_millis(-HISTORY_DAYS * DAY_MS), now)
    }

    pub fn history_since(&self, check: &str, from: Timestamp, now: Timestamp) -> History {
        let timelines = self.views.get(check).into_iter().flatten();
        // For each node, the latest first.
        let mut nodes: Vec<Vec<Span<'_>>> = timelines
            .filter_map(|(node, timeline)| Some(spans(timeline, self.sessions.get(node)?, Period { from, to: now })))
            .collect();
        let mut bounds: Vec<_> = nodes.iter().flatten().flat_map(|span| [span.period.from, span.period.to]).collect();
        bounds.sort_unstable();
        bounds.dedup();

        let mut history = History::default();
        for pair in bounds.windows(2) {
            let period = Period { from: pair[0], to: pair[1] };
            for spans in &mut nodes {
                spans.pop_if(|span| span.period.to <= period.from);
            }
            let current = nodes.iter().filter_map(|spans| spans.last()).filter(|span| span.period.from <= period.from);
            let verdict = Tally::of(current.map(|span| (span.site, span.vote))).verdict();
            if verdict != Verdict::Unknown {
                extend(&mut history.observed, period);
            }
            if verdict == Verdict::Down {
                extend(&mut history.outages, period);
            }
        }
        history
    }
}

/// Returns the votes of a node within a window that ends now, the latest first.
fn spans<'a>(timeline: &Timeline, sessions: &'a BTreeMap<Timestamp, Attendance>, window: Period) -> Vec<Span<'a>> {
    let latest_session = sessions.keys().next_back();
    let mut spans = Vec::new();
    let mut next: Option<(Timestamp, Health)> = None;
    for (at, change) in timeline.changes.iter().rev() {
        let Some(attendance) = sessions.get(&change.session) else { continue };
        let health = match (change.health, next) {
            // A failure that was confirmed counts from its beginning.
            (Health::Suspect { .. }, Some((_, down @ Health::Down { .. }))) => down,
            (health, _) => health,
        };
        let lasts = latest_session == Some(&change.session) && attendance.is_recent(window.to);
        let heard_until = if lasts { window.to } else { attendance.last };
        let until = next.map_or(window.to, |(next_at, _)| next_at.min(window.to));
        for (from, to, vote) in
            [(heard_until, heard_until.plus_millis(HOLD_MS), Vote::held(health)), (*at, heard_until, Vote::of(health))]
        {
            let period = Period { from: from.max(window.from), to: to.min(until) };
            if period.from < period.to && vote != Vote::Abstains {
                spans.push(Span { period, site: &attendance.session.site, vote });
            }
        }
        if *at <= window.from {
            break;
        }
        next = Some((*at, health));
    }
    spans
}

fn extend(periods: &mut Vec<Period>, period: Period) {
    match periods.last_mut() {
        Some(last) if last.to == period.from => last.to = period.to,
        _ => periods.push(period),
    }
}
