//! What a rule would have found in stored events, for `vigil rules backtest` and `POST /v1/backtest`.
//!
//! The events of a window rule, or of one with computed fields, and lines that were stored unread, are fetched and
//! evaluated here, so nothing but queries is needed.

use serde_json::json;
use vigil_backend::{BacktestIncident, BacktestResult};
use vigil_client::row::Row;
use vigil_detect::window::{Trial, TrialOutcome};
use vigil_detect::{LogSource, Rule, RuleKind, RuleSet, as_query, candidates};
use vigil_ingest::scrub::fields_of_json;
use vigil_model::{Record, RecordError, Records, Timestamp};
use vigil_query::Filter;

use vigil_watch::forwarded::{self, RuleEvaluator};

/// The stored events of the time range that is tested.
pub trait Events {
    type Error;

    /// Runs the [`count_query`] of a filter; returns the count and whether it is complete.
    fn count(&self, filter: &Filter) -> Result<(u64, bool), Self::Error>;

    /// Hands on up to `limit` events that pass the filter, newest first; returns whether the answer was complete.
    fn each(&self, filter: &Filter, limit: usize, take: &mut dyn FnMut(Record<'_>, Row)) -> Result<bool, Self::Error>;
}

/// Returns the query that counts the events of a filter in the column `n`.
pub fn count_query(filter: &Filter) -> String {
    format!("({filter}) | stats count() as n")
}

/// What a rule found.
#[derive(Default)]
pub struct Found {
    pub events: u64,
    /// The newest of them.
    pub rows: Vec<Row>,
    pub complete: bool,
    pub outcome: Option<TrialOutcome>,
}

impl Found {
    /// Returns the result for the time range that starts at `from`.
    pub fn result(&self, rule: &Rule, from: &str) -> BacktestResult {
        BacktestResult {
            rule: rule.id.clone(),
            from: from.to_owned(),
            query: None,
            events: self.events,
            complete: self.complete,
            rows: self.rows.iter().map(|row| json!(row)).collect(),
            incidents: self.outcome.as_ref().map(|outcome| incidents(rule, outcome)),
        }
    }
}

/// Tests one rule and keeps `limit` of its events; `None` for a correlation, which looks at no events.
pub fn run<E: Events>(events: &E, rule: &Rule, limit: usize) -> Result<Option<Found>, E::Error> {
    let Some((source, filter)) = rule.source_and_filter() else { return Ok(None) };
    let mut wide = candidates(source, filter);
    let mut has_unparsed = false;
    if forwarded::names_source(rule) {
        events.each(&forwarded::unread(), 1, &mut |_, _| has_unparsed = true)?;
    }
    if has_unparsed {
        wide = Some(wide.unwrap_or_else(|| as_query(source, filter)).or(forwarded::unread()));
    }
    let found = match (wide, &rule.kind) {
        (None, RuleKind::Match(_)) => counted(events, &as_query(source, filter), limit)?,
        (wide, _) => replayed(events, rule, &wide.unwrap_or_else(|| as_query(source, filter)), limit)?,
    };
    Ok(Some(found))
}

/// The node counts, and only the events that are shown are fetched.
fn counted<E: Events>(events: &E, query: &Filter, limit: usize) -> Result<Found, E::Error> {
    let (count, complete) = events.count(query)?;
    let mut rows = Vec::new();
    if count > 0 {
        events.each(query, limit, &mut |_, row| rows.push(row))?;
    }
    Ok(Found { events: count, rows, complete, outcome: None })
}

/// Fetches every event that the rule may find, and evaluates it here up to now.
fn replayed<E: Events>(events: &E, rule: &Rule, query: &Filter, limit: usize) -> Result<Found, E::Error> {
    let mut evaluator = RuleEvaluator::new(RuleSet::new([rule.clone()]));
    let mut trial = Trial::of(rule);
    let now = crate::base::clock::now();
    let mut found = Found::default();
    let is_complete = events.each(query, usize::MAX, &mut |record, row| {
        evaluator.each(record, |_, record| {
            found.events += 1;
            found.rows.extend((found.rows.len() < limit).then(|| row.clone()));
            trial.iter_mut().for_each(|trial| trial.count(record));
        });
    })?;
    // Rows do not name their site.
    let is_complete = is_complete && !rule.reads_site();
    let outcome = trial.map(|trial| trial.judge(now));
    Ok(Found { complete: is_complete && outcome.as_ref().is_none_or(|outcome| !outcome.overflowing), outcome, ..found })
}

/// Returns the incidents that a window rule would have opened.
pub fn incidents(rule: &Rule, outcome: &TrialOutcome) -> Vec<BacktestIncident> {
    let RuleKind::Window(window) = &rule.kind else { return Vec::new() };
    let incidents = outcome.episodes.iter().map(|(episode, values)| BacktestIncident {
        group: window.group_by.iter().cloned().zip(values.iter().cloned()).collect(),
        from: episode.from.to_string(),
        to: episode.to.to_string(),
        count: episode.count,
    });
    incidents.collect()
}

/// Returns the filter with which a person searches for a rule's events. Without a log source that is the rule's own,
/// not its expansion over all alternative field names.
pub(crate) fn search_filter(rule: &Rule) -> Option<Filter> {
    let (source, filter) = rule.source_and_filter()?;
    Some(if *source == LogSource::default() { filter.clone() } else { as_query(source, filter) })
}

/// Why a row is not an event.
#[derive(Debug, thiserror::Error)]
pub enum RowError {
    #[error("it has no time")]
    NoTime,
    #[error(transparent)]
    Json(#[from] serde_json::Error),
    #[error(transparent)]
    Fields(#[from] vigil_ingest::Refusal),
    #[error(transparent)]
    Record(#[from] RecordError),
}

/// The event of a row, as the one record of the result.
pub fn record_of(row: Row) -> Result<Records, RowError> {
    let time = row.text("_time").and_then(|time| time.parse::<Timestamp>().ok()).ok_or(RowError::NoTime)?;
    let event = row.without(|name, _| matches!(name, "_id" | "_time" | "_log" | "_class" | "_time_assumed"));
    let event = serde_json::to_string(&event)?;
    let mut fields = fields_of_json(&event)?;
    let mut records = Records::new();
    records.push(&mut fields, time, false)?;
    Ok(records)
}
