//! Finds Vigil's own records that quote the subject of an erasure as text, where a test of a field misses it.
//!
//! An erasure cannot be undone, so it takes only what is certain: rows of workflows and labels of incidents that its
//! filter matches, and texts with the person's whole e-mail address. A word such as `mark` may mean anything, and is left to [`super::remains`].

use std::collections::BTreeSet;

use serde_json::Value as Json;
use vigil_backend::limits::ERASURE_EVENTS_MAX;
use vigil_index::{OwnedValue, Row};
use vigil_model::{Class, EventId, RecordBuilder, Records, Timestamp, Value};
use vigil_query::{FieldTest, Filter, Matcher, PermittedQuery, Query};
use vigil_respond::{EXCERPT_ACTION, Excerpt};

use super::search::{Finder, Search};
use crate::app::App;
use crate::http::failure::Failure;
use crate::routes::query::{Deadline, Pager};

/// A kind of record whose loss repeats or revives nothing. The end of a silence, for example, is not one.
struct Quoting {
    class: Class,
    /// The field that tells the kind, and its value.
    kind: (&'static str, &'static str),
    /// The fields that may quote.
    texts: &'static [&'static str],
}

const RUN_DETAIL: &str = "workflow.detail";
const QUOTING: [Quoting; 5] = [
    Quoting { class: Class::Findings, kind: ("event.action", EXCERPT_ACTION), texts: &[] },
    Quoting { class: Class::Audit, kind: ("event.action", "workflow.run.detail"), texts: &[RUN_DETAIL] },
    Quoting { class: Class::Audit, kind: ("event.action", "action.plan"), texts: &["action.data"] },
    Quoting {
        class: Class::Findings,
        kind: ("action.kind", "silence.create"),
        texts: &["action.note", "action.match"],
    },
    Quoting { class: Class::Findings, kind: ("action.kind", "incident.note"), texts: &["action.note"] },
];

/// What an erasure takes because it quotes the subject.
#[derive(Default)]
pub(super) struct Quotes {
    /// The number of records that the filter itself does not match.
    pub(super) records: usize,
    /// The ids of the silences.
    pub(super) silences: Vec<String>,
}

/// A record that has a value of the filter.
struct Candidate {
    id: EventId,
    /// Its id and time, for the counts.
    row: Row,
    run: Option<String>,
    silence: Option<String>,
    is_certain: bool,
}

/// What to look for.
struct Subject<'a> {
    texts: &'a [String],
    /// In lower case.
    addresses: Vec<String>,
    /// See [`Search::fits_rows`].
    fits_rows: bool,
}

/// Adds the quoting records to `ids`, which is sorted and stays so. `names` are those of the erased person.
pub(super) async fn add(
    app: &App,
    search: &Search,
    names: &[String],
    find: &mut Finder<'_>,
    ids: &mut Vec<EventId>,
) -> Quotes {
    let addresses = names.iter().filter(|name| is_address(name)).map(|name| name.to_lowercase()).collect();
    let subject = Subject { texts: &search.texts, addresses, fits_rows: search.fits_rows };
    let mut candidates = Vec::new();
    for quoting in &QUOTING {
        let Some(permitted) = search.queries.iter().find(|it| it.class() == quoting.class) else { continue };
        // This must not stop the erasure. What it misses is searched again, and named in the warnings.
        if subject.search(app, permitted, quoting, &mut candidates).await.is_err() {
            tracing::warn!(kind = quoting.kind.1, "cannot search for records that quote the subject of an erasure");
        }
    }
    // Later steps of a run quote the rows of earlier ones.
    let runs: BTreeSet<String> = candidates.iter().filter(|it| it.is_certain).filter_map(|it| it.run.clone()).collect();
    candidates.retain(|it| it.is_certain || it.run.as_ref().is_some_and(|run| runs.contains(run)));
    let matched = ids.len();
    let mut silences = Vec::new();
    for candidate in candidates {
        silences.extend(candidate.silence);
        if ids[..matched].binary_search(&candidate.id).is_err() {
            ids.extend(find.row(&candidate.row, false));
        }
    }
    ids.sort_unstable();
    Quotes { records: ids.len() - matched, silences }
}

impl Subject<'_> {
    async fn search(
        &self,
        app: &App,
        permitted: &PermittedQuery,
        quoting: &Quoting,
        found: &mut Vec<Candidate>,
    ) -> Result<(), Failure> {
        let (field, kind) = quoting.kind;
        let values = self.texts.iter().chain(&self.addresses);
        let has_value = Filter::Or(values.map(|text| Filter::any(FieldTest::Phrase(text.clone()))).collect());
        let filter = Filter::And(vec![Filter::field(field, FieldTest::Exact(kind.to_owned())), has_value]);
        let query = Query { time: permitted.query().time, filter, pipes: Vec::new() };
        let mut pager =
            Pager::new(permitted.permission().allow(query, quoting.class)?, app.backend.now(), None).sensitive();
        let deadline = Deadline::within(super::remains::TIME_LIMIT);
        while found.len() < ERASURE_EVENTS_MAX
            && let Some(page) = pager.next(app, deadline).await?
        {
            let matcher = Matcher::new(&permitted.query().filter);
            found.extend(page.answer.rows.iter().filter_map(|row| self.judge(row, quoting, &matcher)));
        }
        Ok(())
    }

    fn judge(&self, row: &Row, quoting: &Quoting, matcher: &Matcher) -> Option<Candidate> {
        let Some(OwnedValue::Id(id)) = row.get("_id") else { return None };
        let text = |name: &str| row.get(name).map(OwnedValue::to_flat_text);
        let labels = if quoting.kind.1 == EXCERPT_ACTION { labels_of(row) } else { serde_json::Map::new() };
        let values = labels.values().filter_map(Json::as_str).map(str::to_owned);
        let mut texts = quoting.texts.iter().filter_map(|name| text(name)).chain(values);
        let has_address = texts.any(|text| has_any_address(&text, &self.addresses));
        let counted = row.columns().filter(|(name, _)| matches!(*name, "_id" | "_time"));
        Some(Candidate {
            id: *id,
            row: Row::new(counted.map(|(name, value)| (name.into(), value.clone()))),
            run: text("workflow.run"),
            silence: text("action.silence"),
            is_certain: has_address
                || (self.fits_rows && matches_row(&labels, matcher))
                || text(RUN_DETAIL).is_some_and(|detail| self.fits_rows && has_matching_row(&detail, matcher)),
        })
    }
}

/// Whether a filter has a test that a row may pass only because the query has left that field out.
pub(super) fn may_match_by_absence(filter: &Filter) -> bool {
    match filter {
        Filter::And(parts) | Filter::Or(parts) => parts.iter().any(may_match_by_absence),
        Filter::All => false,
        Filter::Not(_) => true,
        test => matches_row(&serde_json::Map::new(), &Matcher::new(test)),
    }
}

fn is_address(name: &str) -> bool {
    name.split_once('@').is_some_and(|(local, domain)| !local.is_empty() && domain.contains('.'))
}

/// Whether a text has one of the addresses, and not merely a longer one that contains it.
fn has_any_address(text: &str, addresses: &[String]) -> bool {
    // Most of these texts are JSON, in which the letter of an escape would join the next word.
    let text = text.replace("\\n", " ").replace("\\t", " ").to_lowercase();
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !"@.-_+%'".contains(letter));
    words.map(|word| word.trim_matches(['.', '\''])).any(|word| addresses.iter().any(|address| address == word))
}

/// Returns the values that an incident has taken from an event, under the names that they had there.
fn labels_of(excerpt: &Row) -> serde_json::Map<String, Json> {
    let label = |(column, value): (&str, &OwnedValue)| {
        Some((Excerpt::field_in(column)?.to_owned(), value.to_flat_text().into()))
    };
    excerpt.columns().filter_map(label).collect()
}

/// Whether the filter matches a row that a query step has attached.
fn has_matching_row(detail: &str, matcher: &Matcher) -> bool {
    let detail: Json = serde_json::from_str(detail).unwrap_or_default();
    detail["output"]["rows"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(Json::as_object)
        .any(|row| matches_row(row, matcher))
}

fn matches_row(row: &serde_json::Map<String, Json>, matcher: &Matcher) -> bool {
    let mut fields = RecordBuilder::new();
    for (name, value) in row.iter().filter(|(name, _)| !name.starts_with('_')) {
        match value {
            Json::String(text) => fields.push(name, Value::Str(text)),
            other => fields.push(name, Value::Str(&other.to_string())),
        }
    }
    let mut records = Records::new();
    let written = records.push(&mut fields, Timestamp(0), false).is_ok();
    written && records.get(0).is_some_and(|record| matcher.matches(&record))
}
