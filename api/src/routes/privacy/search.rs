//! Finds the events that match a filter, class by class and page by page, within the caller's permission.

use std::collections::{BTreeMap, BTreeSet};

use vigil_backend::limits::ERASURE_EVENTS_MAX;
use vigil_backend::{Found, FoundClass, Missing, SeriesMatches, read_time};
use vigil_index::{Answer, OwnedValue, Row};
use vigil_model::{Class, EventId, Timestamp};
use vigil_query::common::{Effect, guarded, portable_text};
use vigil_query::limits::QUERY_BYTES_MAX;
use vigil_query::{Filter, Permission, PermittedQuery, Pipe, Query, TimeRange};

use super::search_terms;
use crate::app::App;
use crate::http::failure::Failure;
use crate::limits::ERASURE_SAMPLES_MAX;
use crate::routes::query::{Deadline, Pager, fault, only_filter};

/// A parsed and authorized search.
pub(super) struct Search {
    /// One query per class.
    pub(super) queries: Vec<PermittedQuery>,
    /// The first query, before it is extended to the attributes of spans. Each member does that itself.
    shared: Option<PermittedQuery>,
    reference_time: Timestamp,
    /// The strings that the filter searches for.
    pub(super) texts: Vec<String>,
    /// Whether a time range or classes were given.
    pub(super) is_narrowed: bool,
    /// Whether the filter can be applied to a row that has only some fields of its events.
    pub(super) fits_rows: bool,
}

/// The unparsed search parameters.
pub(super) struct SearchParams<'a> {
    pub(super) filter: &'a str,
    /// The name of the filter parameter in the request.
    pub(super) name: &'static str,
    pub(super) from: &'a str,
    pub(super) to: &'a str,
    pub(super) classes: &'a [String],
}

impl Search {
    /// Parses a filter and its time range. Without classes, searches all that the caller may see except control.
    pub(super) fn read(app: &App, params: &SearchParams<'_>, permission: &Permission) -> Result<Search, Failure> {
        // Reports and erasures use the permitted filter without pipes, which hiding a field would need.
        let permission = &permission.clone().for_whole_events();
        let now = app.backend.now();
        let query = vigil_query::parse(params.filter, now).map_err(|error| fault(error, params.filter))?;
        let mut time = query.time;
        let filter = only_filter(query, params.name)?;
        let from = moment(params.from, "from", now)?.unwrap_or(Timestamp::MIN);
        let to = moment(params.to, "to", now)?.unwrap_or(Timestamp::MAX);
        time = time.intersect(&TimeRange { from, to });
        let texts = search_terms::texts(&filter);
        if filter.tests_site() {
            return Err(Failure::parameter(
                params.name,
                "cannot test `_site`, which is not part of an event; use its fields",
            ));
        }
        // As it was written: the other names of its fields bring tests of absence of their own.
        let fits_rows = !super::quotes::may_match_by_absence(&filter);
        let filter = filter.with_common_fields();
        let permitted =
            |class: Class, filter: Filter| permission.allow(Query { time, filter, pipes: Vec::new() }, class);
        let classes = classes(params.classes, permission)?;
        let shared = classes.first().map(|class| permitted(*class, filter.clone())).transpose()?;
        let filter_of =
            |class: Class| if class == Class::Traces { filter.with_span_attributes() } else { filter.clone() };
        let queries: Result<Vec<_>, _> = classes.into_iter().map(|class| permitted(class, filter_of(class))).collect();
        let is_narrowed = time != TimeRange::ALL || !params.classes.is_empty();
        Ok(Search { queries: queries?, shared, reference_time: now, texts, is_narrowed, fits_rows })
    }

    /// Returns the ids of all matching events in ascending order, and passes each row to `find`.
    pub(super) async fn ids(&self, app: &App, find: &mut Finder<'_>) -> Result<Vec<EventId>, Failure> {
        let mut ids = Vec::new();
        for permitted in &self.queries {
            if permitted.class() == Class::Metrics {
                let matches = find.deadline.limit(app.backend.erasure().find_series(permitted.clone())).await??;
                ids.extend(&matches.ids);
                check_count(&ids)?;
                find.series(matches);
                continue;
            }
            // Only the id and time of each row are needed.
            let mut query = permitted.query().clone();
            query.pipes.push(Pipe::Fields(vec!["_id".to_owned(), "_time".to_owned()]));
            let permitted = permitted.permission().allow(query, permitted.class())?;
            let mut pager = Pager::new(permitted, self.reference_time, None).sensitive();
            while let Some(page) = pager.next(app, find.deadline).await? {
                note_gaps(&mut find.found, &page.answer, page.missing);
                for row in &page.answer.rows {
                    ids.extend(find.row(row, false));
                }
                check_count(&ids)?;
            }
        }
        ids.sort_unstable();
        ids.dedup();
        Ok(ids)
    }

    /// Counts all matching events, including by source and field, and those under a legal hold.
    pub(super) async fn scan(&self, app: &App, find: &mut Finder<'_>) -> Result<(), Failure> {
        for pager in &mut self.pagers() {
            while let Some(page) = pager.next(app, find.deadline).await? {
                note_gaps(&mut find.found, &page.answer, page.missing);
                let ids = page.answer.rows.iter().filter_map(|row| find.row(row, true)).collect();
                find.found.held += find.deadline.limit(app.backend.erasure().held(ids)).await??;
            }
        }
        Ok(())
    }

    /// Returns the query of the class `metrics`, if that is searched.
    pub(super) fn of_metrics(&self) -> Option<&PermittedQuery> {
        self.queries.iter().find(|permitted| permitted.class() == Class::Metrics)
    }

    /// Says how many matching exemplars and descriptions of metrics there are, if any. They are not rows.
    pub(super) async fn unlisted(&self, app: &App, deadline: Deadline) -> Result<Option<String>, Failure> {
        let Some(permitted) = self.of_metrics() else { return Ok(None) };
        let texts = deadline.limit(app.backend.erasure().find_series(permitted.clone())).await??.texts;
        let what = "matching exemplars and descriptions of metrics, which an erasure takes but a report cannot list";
        Ok((texts > 0).then(|| format!("{what}: {texts}")))
    }

    /// Returns one pager per class over the unmodified rows.
    pub(super) fn pagers(&self) -> Vec<Pager> {
        self.queries
            .iter()
            .map(|permitted| Pager::new(permitted.clone(), self.reference_time, None).sensitive())
            .collect()
    }

    /// Creates a `Finder` for this search.
    pub(super) fn finder(&self, app: &App, deadline: Deadline) -> Finder<'_> {
        Finder { texts: &self.texts, ..Finder::plain(app, deadline) }
    }
}

pub(super) fn check_count(ids: &[EventId]) -> Result<(), Failure> {
    if ids.len() > ERASURE_EVENTS_MAX {
        let why = format!("more than {ERASURE_EVENTS_MAX} events match; narrow it by from and to");
        return Err(Failure::parameter("where", why));
    }
    Ok(())
}

/// Accumulates statistics on matching events.
pub(super) struct Finder<'a> {
    pub(super) found: Found,
    /// Events that hold user account data. They are erased with their account, not by a filter that happens to match.
    pub(super) of_accounts: BTreeSet<EventId>,
    names: BTreeMap<String, String>,
    texts: &'a [String],
    pub(super) deadline: Deadline,
    oldest: Option<Timestamp>,
    newest: Option<Timestamp>,
}

impl<'a> Finder<'a> {
    /// Creates a `Finder` without a filter.
    pub(super) fn plain(app: &App, deadline: Deadline) -> Finder<'a> {
        let of_accounts = app.backend.accounts().map(|store| store.events()).unwrap_or_default();
        Finder {
            found: Found::default(),
            of_accounts,
            names: names(app),
            texts: &[],
            deadline,
            oldest: None,
            newest: None,
        }
    }

    /// Counts a row and returns its id. With `closely`, also counts its source and fields.
    pub(super) fn row(&mut self, row: &Row, closely: bool) -> Option<EventId> {
        let Some(OwnedValue::Id(id)) = row.get("_id") else { return None };
        if self.of_accounts.contains(id) {
            return None;
        }
        self.count(id);
        if closely {
            count_details(self.found.classes.entry(id.class.name().to_owned()).or_default(), row, self.texts);
        }
        if let Some(OwnedValue::Time(time)) = row.get("_time") {
            self.note_time(*time);
        }
        Some(*id)
    }

    /// Counts the records and samples of matching series.
    fn series(&mut self, matches: SeriesMatches) {
        for id in &matches.ids {
            self.count(id);
        }
        if let Some((first, last)) = matches.times {
            self.note_time(first);
            self.note_time(last);
        }
        if matches.counts.series > 0 {
            self.found.series = Some(matches.counts);
        }
        let answer = Answer { partial_reason: matches.partial_reason, ..Answer::default() };
        note_gaps(&mut self.found, &answer, matches.missing);
    }

    fn count(&mut self, id: &EventId) {
        let found = &mut self.found;
        found.events += 1;
        let key = id.log.node.to_string();
        let node = self.names.get(&key).cloned().unwrap_or(key);
        *found.nodes.entry(node).or_default() += 1;
        found.classes.entry(id.class.name().to_owned()).or_default().events += 1;
        if found.samples.len() < ERASURE_SAMPLES_MAX {
            found.samples.push(id.to_string());
        }
    }

    fn note_time(&mut self, time: Timestamp) {
        self.oldest = Some(self.oldest.map_or(time, |oldest| oldest.min(time)));
        self.newest = Some(self.newest.map_or(time, |newest| newest.max(time)));
    }

    /// Returns the totals.
    pub(super) fn end(self) -> Found {
        let text = |time: Option<Timestamp>| time.map(|time| time.to_string());
        Found { oldest: text(self.oldest), newest: text(self.newest), ..self.found }
    }
}

/// Adds what a page may be missing to `found`.
pub(super) fn note_gaps(found: &mut Found, answer: &Answer, missing: Vec<Missing>) {
    // Each class is searched separately and may lack events for a different reason.
    for gap in missing {
        if !found.missing.iter().any(|known| known.node == gap.node && known.reason == gap.reason) {
            found.missing.push(gap);
        }
    }
    let partial = answer.partial_reason.as_ref().or(answer.problems.first());
    found.partial_reason = found.partial_reason.take().or_else(|| partial.cloned());
}

fn count_details(class: &mut FoundClass, row: &Row, texts: &[String]) {
    const SOURCES: [&str; 3] = ["source", "service.name", "host"];
    let source = SOURCES.iter().find_map(|name| row.get(name)).map_or_else(|| "-".to_owned(), ToString::to_string);
    count(&mut class.sources, &source);
    search_terms::fields(row, texts).for_each(|field| count(&mut class.fields, field));
}

/// Counts `name`. Names beyond the limit are counted together.
fn count(counts: &mut BTreeMap<String, u64>, name: &str) {
    let known = counts.contains_key(name) || counts.len() < ERASURE_SAMPLES_MAX * 10;
    *counts.entry(if known { name.to_owned() } else { "(others)".to_owned() }).or_default() += 1;
}

/// Returns the node names by public key.
fn names(app: &App) -> BTreeMap<String, String> {
    app.backend.membership().peers().into_iter().map(|peer| (peer.node, peer.name)).collect()
}

fn classes(names: &[String], permission: &Permission) -> Result<Vec<Class>, Failure> {
    let may = |class: &Class| *class != Class::Control && permission.classes().has(*class);
    if names.is_empty() {
        return Ok(Class::ALL.into_iter().filter(may).collect());
    }
    let read = |name: &String| match name.parse::<Class>() {
        Ok(Class::Control) => Err(Failure::parameter("classes", "events of class control cannot be erased")),
        Ok(class) => Ok(class),
        Err(_) => Err(Failure::parameter("classes", format!("`{name}` is no class"))),
    };
    names.iter().map(read).collect()
}

fn moment(text: &str, name: &str, now: Timestamp) -> Result<Option<Timestamp>, Failure> {
    if text.is_empty() {
        return Ok(None);
    }
    read_time(text, now).map(Some).map_err(|why| Failure::parameter(name, why))
}

/// Returns the query as text for other members.
pub(super) fn text(search: &Search) -> String {
    let Some(query) = search.shared.as_ref().map(PermittedQuery::query) else { return Filter::All.to_string() };
    guarded(portable_text(query, QUERY_BYTES_MAX), query, Effect::Erases)
}
