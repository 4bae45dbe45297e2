//! Says what an erasure leaves: the other places that have the values of its filter, and those out of its reach.

use std::collections::BTreeMap;
use std::time::Duration;

use vigil_accounts::Person;
use vigil_backend::{Access, ActionFilter, ActionState, Found, OUT_OF_REACH};
use vigil_model::{Class, EventId};
use vigil_query::{FieldTest, Filter, PermittedQuery, Pipe, Query};

use super::accounts::values;
use super::quotes::Quotes;
use super::search::{Finder, Search, note_gaps};
use crate::app::App;
use crate::http::failure::Failure;
use crate::routes::documents::mentions::{Mention, Mentions, first_of};
use crate::routes::query::{Deadline, Pager};

const SUBJECT: &str = "a value of the filter";
pub(super) const TIME_LIMIT: Duration = Duration::from_secs(30);
const ACTION_FIELD: &str = "event.action";

const UNSEARCHED: &str = "documents, assets, findings and the audit log were not checked for copies; to check them, run \
    without a scope: vigil privacy erase --where FIELD:VALUE --dry-run";
const DERIVED_SERIES: &str = "what rules have derived from these series stays unless it matches too: recorded series, \
    ALERTS, ALERTS_FOR_STATE and the events of alerts";

/// What an erasure by filter takes.
pub(super) struct Taken<'a> {
    /// Ascending.
    pub(super) ids: &'a [EventId],
    pub(super) people: &'a [Person],
    /// The names that it removes from the assets.
    pub(super) names: &'a [String],
    pub(super) quotes: &'a Quotes,
}

/// Whether an erasure stands for all data on its subject, so that other places are searched for its values.
pub(super) fn is_comprehensive(search: &Search, by: &Access) -> bool {
    !search.texts.is_empty() && !search.is_narrowed && !by.is_limited()
}

/// Returns the warnings of an erasure, and what its receipt repeats of them. One of single events has no search.
pub(super) async fn find(
    app: &App,
    search: Option<&Search>,
    taken: Taken<'_>,
    found: &Found,
    by: &Access,
) -> (Vec<String>, Vec<String>) {
    let fixed = |warning: &str, summary: &str| Mention { warning: warning.to_owned(), summary: summary.to_owned() };
    let quotes = taken.quotes;
    let mut mentions = match search.filter(|search| is_comprehensive(search, by)) {
        Some(search) => of_values(app, search, taken).await,
        None => {
            vec![fixed(UNSEARCHED, "copies in documents, assets, findings and the audit log, which were not sought")]
        }
    };
    mentions.extend(search.and_then(|search| actions_in_force(app, search, by)));
    if found.series.is_some() {
        mentions.push(fixed(DERIVED_SERIES, "the series and alerts that rules have derived from the erased series"));
    }
    let (mut warnings, summaries) = Mention::split(mentions);
    if quotes.records > 0 {
        warnings.push(format!(
            "the counts include records of workflows, actions, silences and notes that quote the subject: {}",
            quotes.records
        ));
    }
    if !quotes.silences.is_empty() {
        warnings.push(format!("these silences are erased, which ends them: {}", first_of(&quotes.silences)));
    }
    warnings.push(OUT_OF_REACH.to_owned());
    (warnings, summaries)
}

/// An erasure takes the records of an action, but changes no host.
fn actions_in_force(app: &App, search: &Search, by: &Access) -> Option<Mention> {
    if by.is_limited() || search.queries.iter().all(|query| query.class() != Class::Audit) {
        return None;
    }
    let filter = ActionFilter { states: vec![ActionState::Active], incidents: Vec::new(), limit: usize::MAX };
    let mut actions = app.backend.actions()?.actions(&filter).actions;
    actions.retain(|action| {
        action.summary.to_lowercase().split(' ').any(|word| search.texts.iter().any(|text| text == word))
    });
    let named: Vec<String> = actions.iter().map(|action| format!("{:.8} on {}", action.id, action.node)).collect();
    (!named.is_empty()).then(|| Mention {
        warning: format!(
            "these actions on {SUBJECT} stay in force, and once their records are erased only `vigil-executor revert` \
             on the host ends them early: {}",
            first_of(&named)
        ),
        summary: format!("actions on {SUBJECT} that were in force, and their executors' journals: {}", named.len()),
    })
}

async fn of_values(app: &App, search: &Search, taken: Taken<'_>) -> Vec<Mention> {
    let mut mentions = Vec::new();
    // The report of an account has the warnings about its names.
    let reported: Vec<String> = taken.people.iter().flat_map(values).map(|value| value.to_lowercase()).collect();
    let names: Vec<String> = search.texts.iter().filter(|text| !reported.contains(text)).cloned().collect();
    if !names.is_empty() {
        let erased_silences = taken.quotes.silences.clone();
        mentions = Mentions { subject: SUBJECT, names, erased: taken.names.to_vec(), erased_silences }.find(app).await;
    }
    for permitted in search.queries.iter().filter(|it| matches!(it.class(), Class::Audit | Class::Findings)) {
        let found = count_unmatched(app, permitted, &search.texts, taken.ids).await;
        let which = found.unwrap_or_else(|_| vec!["the search for them failed".to_owned()]);
        if !which.is_empty() {
            let class = permitted.class();
            // Not the actions that were found: a sender of audit events chooses those, and may put a name there.
            let examples = if class == Class::Audit { "queries, runs and plans" } else { "notes on incidents" };
            let summary = format!("events of class {class} that may have {SUBJECT} as text, such as {examples}");
            mentions.push(Mention { warning: unmatched_warning(class, &first_of(&which)), summary });
        }
    }
    mentions
}

/// Counts by their action the events that have one of the texts, and are not erased. Runs of workflows, plans of actions,
/// audited queries and comments hold values as text, where a test of a field misses them.
async fn count_unmatched(
    app: &App,
    permitted: &PermittedQuery,
    texts: &[String],
    erased: &[EventId],
) -> Result<Vec<String>, Failure> {
    let query = Query {
        time: permitted.query().time,
        filter: Filter::Or(texts.iter().map(|text| Filter::any(FieldTest::Phrase(text.clone()))).collect()),
        pipes: vec![Pipe::Fields(["_id", "_time", ACTION_FIELD].map(str::to_owned).into())],
    };
    let mut pager =
        Pager::new(permitted.permission().allow(query, permitted.class())?, app.backend.now(), None).sensitive();
    let mut find = Finder::plain(app, Deadline::within(TIME_LIMIT));
    let mut by_action: BTreeMap<String, u64> = BTreeMap::new();
    while let Some(page) = pager.next(app, find.deadline).await? {
        note_gaps(&mut find.found, &page.answer, page.missing);
        for row in &page.answer.rows {
            if find.row(row, false).is_some_and(|id| erased.binary_search(&id).is_err()) {
                let action = row.get(ACTION_FIELD).map_or_else(|| "events".to_owned(), ToString::to_string);
                *by_action.entry(action).or_default() += 1;
            }
        }
    }
    let mut counts: Vec<String> = by_action.iter().map(|(action, count)| format!("{action}: {count}")).collect();
    if !find.found.missing.is_empty() || find.found.partial_reason.is_some() {
        counts.insert(0, "this node could not search all".to_owned());
    }
    Ok(counts)
}

fn unmatched_warning(class: Class, which: &str) -> String {
    format!(
        "{SUBJECT} may stay in events of class {class} that the filter does not match ({which}); to erase them, begin \
         with: vigil privacy erase --class {class} --where '\"VALUE\"' --dry-run"
    )
}
