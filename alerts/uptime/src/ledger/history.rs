//! The past verdicts of a check.

use std::collections::BTreeMap;

use vigil_model::Timestamp;

use super::votes::{Tally, Vote};
use super::{Attendance, Change, Ledger, Timeline, Verdict};
use crate::limits::{ALONE_AFTER_MS, DAY_MS, HISTORY_DAYS, HOLD_MS};
use crate::{Check, Health, Task};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Period {
    pub from: Timestamp,
    pub to: Timestamp,
}

/// The lists ascend and have no overlaps. A period that still lasts ends at the time of asking.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// When it was down, including the confirmation periods. Each lies within an observed period.
    pub outages: Vec<Period>,
    /// When it was degraded, each with the percentage of the probes that failed.
    pub degraded: Vec<(Period, u8)>,
    /// When it was known to be up or down.
    pub observed: Vec<Period>,
}

impl History {
    /// Returns the share of the observed time within a period for which it was up; `None` if it was not observed.
    pub fn availability(&self, within: Period) -> Option<f64> {
        let overlap = |period: &Period| (period.to.min(within.to).0 - period.from.max(within.from).0).max(0);
        let observed: i64 = self.observed.iter().map(overlap).sum();
        let down: i64 = self.outages.iter().map(overlap).sum();
        let partly: i64 =
            self.degraded.iter().map(|(period, percent)| overlap(period) / 100 * i64::from(*percent)).sum();
        (observed > 0).then(|| 1.0 - (down + partly) as f64 / observed as f64)
    }
}

/// Who must have seen a failure for it to count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Agreement {
    Quorum,
    /// Or all sites that were heard. One that was only cut off is outvoted when the views of the others arrive.
    HeardSites,
}

impl Agreement {
    pub(super) fn of(check: &Check) -> Agreement {
        // A job may have called a site that was not heard.
        let is_strict = check.quorum.is_some() || matches!(check.task, Task::Heartbeat(_));
        if is_strict { Agreement::Quorum } else { Agreement::HeardSites }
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
    pub fn history(&self, check: &str, agreement: Agreement, now: Timestamp) -> History {
        self.history_since(check, agreement, now.plus_millis(-HISTORY_DAYS * DAY_MS), now)
    }

    pub fn history_since(&self, check: &str, agreement: Agreement, from: Timestamp, now: Timestamp) -> History {
        let timelines = self.views.get(check).into_iter().flatten();
        // For each node, the latest first.
        let mut nodes: Vec<Vec<Span<'_>>> = timelines
            .filter_map(|(node, timeline)| Some(spans(timeline, self.sessions.get(node)?, Period { from, to: now })))
            .collect();
        let mut bounds: Vec<_> = nodes.iter().flatten().flat_map(|span| [span.period.from, span.period.to]).collect();
        bounds.sort_unstable();
        bounds.dedup();

        let mut tallies = Vec::new();
        for pair in bounds.windows(2) {
            let period = Period { from: pair[0], to: pair[1] };
            for spans in &mut nodes {
                spans.pop_if(|span| span.period.to <= period.from);
            }
            let current = nodes.iter().filter_map(|spans| spans.last()).filter(|span| span.period.from <= period.from);
            tallies.push((period, Tally::of(current.map(|span| (span.site, span.vote)))));
        }
        if agreement == Agreement::HeardSites {
            waive_quorums(&mut tallies);
        }

        let mut history = History::default();
        for (period, tally) in tallies {
            let verdict = tally.verdict();
            if verdict == Verdict::Degraded {
                history.degraded.push((period, tally.failed_percent()));
            }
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

/// Lets the heard sites decide wherever they have agreed on a failure for longer than another takes to restart.
fn waive_quorums(tallies: &mut [(Period, Tally)]) {
    for run in tallies.chunk_by_mut(|(_, one), (_, next)| one.is_unanimous() && next.is_unanimous()) {
        let lasted_ms: i64 = run.iter().map(|(period, _)| period.to.millis() - period.from.millis()).sum();
        if lasted_ms >= ALONE_AFTER_MS {
            run.iter_mut().for_each(|(_, tally)| tally.waive_quorum());
        }
    }
}

/// Returns the votes of a node within a window that ends now, the latest first.
fn spans<'a>(timeline: &Timeline, sessions: &'a BTreeMap<Timestamp, Attendance>, window: Period) -> Vec<Span<'a>> {
    let latest_session = sessions.keys().next_back();
    let mut spans = Vec::new();
    let mut next: Option<(Timestamp, Health)> = None;
    // The share in a degraded view covers the whole time since its first failure.
    let mut degraded: Option<&Change> = None;
    for (at, change) in timeline.changes.iter().rev() {
        let Some(attendance) = sessions.get(&change.session) else { continue };
        let own = Some(change).filter(|change| matches!(change.health, Health::Degraded { .. }));
        degraded = degraded.filter(|later| later.since <= *at).or(own);
        let health = match (degraded.unwrap_or(change).health, next) {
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
