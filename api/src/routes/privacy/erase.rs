//! `POST /v1/privacy/erase`: counts the matching events, then erases them on all nodes.
//!
//! The filter is never logged or audited, because it may identify a person.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use vigil_accounts::Person;
use vigil_backend::limits::ERASURE_EVENTS_MAX;
use vigil_backend::{
    Access, Credentials, ErasureOrder, ErasureRequest, ErasureStarted, Found, LateOrder, mask_secrets,
};
use vigil_crdt::limits::CONTROL_REASON_BYTES_MAX;
use vigil_metrics::erasure::filter_of_selector;
use vigil_metrics::rows::tests_values;
use vigil_model::limits::BLOCK_RECORDS_MAX;
use vigil_model::{Class, EventId};
use vigil_query::Permission;

use super::quotes::{self, Quotes};
use super::remains::{self, Taken};
use super::search::{self, Finder, Search, SearchParams};
use super::{accounts, assets, span_copies, subscriptions};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::http::{json_body, reply};
use crate::limits::ERASURE_REQUEST_BYTES_MAX;
use crate::routes::documents::mentions::add_to_receipts;
use crate::routes::query::Deadline;
use crate::schemas::json_text;

/// Timeout for finding the events.
const TIME_LIMIT: Duration = Duration::from_secs(600);
const SUBQUERY_ELSEWHERE: &str = "other members must search too, and each evaluates the subquery over only the events \
    that it still holds, so it can miss some; to be sure, write the values out: `in(a, b)`";

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/privacy/erase", Need::Administer, erase, |op| {
        op.id("erase").summary("Erase events on every node, or count them");
        op.details(
            "With `dry_run`, only counts the events. Otherwise, queries on this node no longer find them once the \
             response is sent, and each member destroys them, also on disk, when it receives the request; \
             `/v1/privacy/erasures` shows the progress. Control records list the events and the reason. The filter \
             stays on this node and also erases matching events that arrive late, unless `no_late` is set. Legal \
             holds take precedence.",
        );
        op.body().json::<ErasureRequest>().example(json_text!({
            "where": "user.email:\"anna@x.example\"", "from": "2026-01-01", "reason": "request 17",
            "dry_run": true
        }));
        op.response(200)
            .json::<ErasureStarted>()
            .about("The matching events, and the erasure request if one was created")
            .example(json_text!({
                "request": "r1", "records": 1, "late_until": null, "members_search": false,
                "warnings": ["no erasure reaches backups, exports, …"], "events": 1,
                "classes": { "logs": { "events": 1 } }, "nodes": { "site-a": 1 }, "oldest": "2026-01-31T12:00:00Z",
                "newest": "2026-01-31T12:00:00Z", "samples": ["an event"], "held": 0, "unknown": 0, "missing": []
            }));
        op.errors(&[400, 503]);
    });
}

/// The people that a filter names.
#[derive(Default)]
struct Subjects {
    /// Those with an account.
    people: Vec<Person>,
    /// The names to erase from the inventory of assets.
    names: Vec<String>,
    quotes: Quotes,
}

/// Erases the events, or only counts them in a dry run.
async fn erase(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("privacy.erase", &request);
    let by = access::of(&request).clone();
    let permission = access::permission(&by, app.backend.now())?;
    let wanted: ErasureRequest = json_body::read_within(&app, request, ERASURE_REQUEST_BYTES_MAX).await?;
    Credentials::of(&*app.backend).refuse(&wanted.reason)?;
    check(&wanted)?;
    let (ids, search, mut found, Subjects { people, names, quotes }) = find(&app, &wanted, &permission, &by).await?;
    let late = search.as_ref().map(late_order);
    let has_subquery = search.iter().flat_map(|search| &search.queries).any(|it| it.query().has_subqueries());
    let taken = Taken { ids: &ids, people: &people, names: &names, quotes: &quotes };
    let (mut warnings, mut mentions) = remains::find(&app, search.as_ref(), taken, &found, &by).await;
    found.assets = assets::find(&app, names.clone()).await?;
    let (reports, of_accounts) = accounts::reports(&app, &people, &quotes.silences).await;
    found.accounts = reports;
    mentions.extend(of_accounts);
    crate::routes::misread_paths::check(&app, &wanted.filter).await?;
    // It fails if a holder does, so nothing may have been destroyed yet.
    found.held = app.backend.erasure().held(ids.clone()).await?;
    let is_incomplete = !found.missing.is_empty() || found.partial_reason.is_some();
    let search = late.clone().filter(|query| is_incomplete || app.backend.erasure().has_deleted(query));
    if let Some(search) = &search {
        app.backend.erasure().check_searchable(search)?;
        if has_subquery {
            warnings.push(SUBQUERY_ELSEWHERE.to_owned());
            mentions.push("events that other members did not find, as each evaluated the subquery alone".to_owned());
        }
    }
    let mut account_requests = Vec::new();
    if !wanted.dry_run {
        if let Some(assets) = app.backend.assets() {
            let erased = assets.erase_person(names, mask_secrets(&wanted.reason).into_owned()).await?;
            account_requests.extend(erased.map(|request| request.to_string()));
        }
        for person in &people {
            let erased = app.accounts()?.erase(person, &mask_secrets(&wanted.reason)).await;
            let requests = act.clone().about(person.id).end(&app, erased).await?;
            account_requests.extend(requests.iter().map(ToString::to_string));
        }
    }
    if !wanted.dry_run && !found.subscriptions.is_empty() {
        let erased = subscriptions::erase(&app, &found.subscriptions).await;
        let act = act.clone().with("erasure.subscriptions", found.subscriptions.len().to_string());
        account_requests.extend(act.end(&app, erased).await?);
    }
    add_to_receipts(&app, &account_requests, &mentions).await;
    let act = act.with("erasure.events", ids.len().to_string()).with("erasure.reason", &wanted.reason);
    let act = act.with("erasure.dry_run", if wanted.dry_run { "true" } else { "" });
    let members_search = search.is_some();
    let nothing = ids.is_empty() && late.is_none();
    let done = match wanted.dry_run || nothing {
        true => Ok(ErasureStarted::default()),
        false => {
            let order = ErasureOrder {
                ids,
                reason: mask_secrets(&wanted.reason).into_owned(),
                late: if wanted.no_late { None } else { late },
                search,
                mentions,
            };
            app.backend.erasure().erase(order, by).await.map_err(Failure::Cluster)
        }
    };
    let act = match done.as_ref().ok().and_then(|started| started.request.as_ref()) {
        Some(request) => act.with("erasure.request", request),
        None => act,
    };
    let started = act.end(&app, done).await?;
    Ok(reply::json(StatusCode::OK, &ErasureStarted { found, account_requests, members_search, warnings, ..started }))
}

fn check(wanted: &ErasureRequest) -> Result<(), Failure> {
    let wrong = |why: &str| Err(Failure::Request(why.to_owned()));
    let has_series = !wanted.series.is_empty();
    if has_series && !(wanted.ids.is_empty() && wanted.filter.is_empty() && wanted.classes.is_empty()) {
        return wrong("`series` cannot be combined with `ids`, `where` or `classes`");
    }
    match (wanted.ids.is_empty(), wanted.filter.trim().is_empty()) {
        (true, true) if !has_series => return wrong("select the events with `ids` or `where`"),
        (false, false) => return wrong("specify `ids` or `where`, not both"),
        _ => {}
    }
    if wanted.ids.len() > ERASURE_EVENTS_MAX {
        return wrong(&format!("more than {ERASURE_EVENTS_MAX} events; split them into several requests"));
    }
    if !wanted.dry_run && wanted.reason.trim().is_empty() {
        return wrong(
            "`reason` is required; it is stored with the request on every node, so do not include personal names",
        );
    }
    if wanted.reason.len() > CONTROL_REASON_BYTES_MAX {
        return wrong(&format!("the reason is longer than {CONTROL_REASON_BYTES_MAX} bytes"));
    }
    Ok(())
}

async fn find(
    app: &App,
    wanted: &ErasureRequest,
    permission: &Permission,
    by: &Access,
) -> Result<(Vec<EventId>, Option<Search>, Found, Subjects), Failure> {
    let deadline = Deadline::within(TIME_LIMIT);
    if !wanted.ids.is_empty() {
        let mut find = Finder::plain(app, deadline);
        let ids = named(app, &wanted.ids, permission, by, &mut find).await?;
        return Ok((ids, None, find.end(), Subjects::default()));
    }
    let search = read_search(app, wanted, permission)?;
    if search.of_metrics().is_some_and(|permitted| tests_values(&permitted.query().filter)) {
        let why = "a series is erased by its labels, not by `_value`, `_count` or `_sum`; remove that test, or name \
                   classes other than metrics";
        return Err(Failure::parameter("where", why));
    }
    let mut find = search.finder(app, deadline);
    let mut ids = search.ids(app, &mut find).await?;
    let people = accounts::to_erase(app, &search, by);
    let names = assets::to_erase(&search, &people, by);
    let mut quotes = Quotes::default();
    // A hold on the subject's fields would not match the quotes, so they stay with the held events.
    if remains::is_comprehensive(&search, by) && app.backend.erasure().held(ids.clone()).await? == 0 {
        quotes = quotes::add(app, &search, &names, &mut find, &mut ids).await;
    }
    let mut found = find.end();
    subscriptions::find(app, &search, by, &mut found).await?;
    Ok((ids, Some(search), found, Subjects { people, names, quotes }))
}

fn late_order(search: &Search) -> LateOrder {
    let classes = search.queries.iter().map(|permitted| permitted.class()).collect();
    LateOrder { filter: search::text(search), classes }
}

fn read_search(app: &App, wanted: &ErasureRequest, permission: &Permission) -> Result<Search, Failure> {
    let ErasureRequest { filter, series, from, to, classes, .. } = wanted;
    if series.is_empty() {
        return Search::read(app, &SearchParams { filter, name: "where", from, to, classes }, permission);
    }
    let matchers = vigil_promql::Query::parse_selector(series);
    let matchers = matchers.map_err(|error| Failure::parameter("series", error.to_string()))?;
    // A selector names labels: `{service="a"}` must not erase the series of the job `a`.
    let filter = &filter_of_selector(&matchers).with_literal_fields().to_string();
    let classes = &[Class::Metrics.to_string()];
    Search::read(app, &SearchParams { filter, name: "series", from, to, classes }, permission)
}

/// Resolves event ids. Events that are not on this node may exist on others and are included anyway, except for callers
/// with a limited scope, whose access to them cannot be checked.
async fn named(
    app: &App,
    texts: &[String],
    permission: &Permission,
    by: &Access,
    find: &mut Finder<'_>,
) -> Result<Vec<EventId>, Failure> {
    let mut ids = Vec::with_capacity(texts.len());
    for text in texts {
        let id: EventId = text.parse().map_err(|error: vigil_model::IdError| Failure::EventId(error.to_string()))?;
        if id.class == Class::Control {
            return Err(Failure::Request(format!("`{text}` is a control record, which cannot be erased")));
        }
        if id.class == Class::Metrics {
            return Err(Failure::Request(format!("`{text}` is part of a series; erase that with `series` instead")));
        }
        if find.of_accounts.contains(&id) {
            return Err(Failure::Request(format!("`{text}` holds the data of a user account; erase the user instead")));
        }
        ids.push(id);
    }
    ids.sort_unstable();
    ids.dedup();
    let mut spans = BTreeSet::new();
    for ids in ids.chunks(BLOCK_RECORDS_MAX) {
        for (id, row) in ids.iter().zip(app.backend.search().events(ids.to_vec(), permission.clone()).await?) {
            match row {
                Some(row) => {
                    find.row(&row, false);
                    spans.extend(span_copies::key_of(id, &row));
                }
                None if by.is_limited() => {
                    return Err(Failure::EventMissing { id: id.to_string(), behind: String::new() });
                }
                None => find.found.unknown += 1,
            }
        }
    }
    span_copies::add(app, permission, &spans, find, &mut ids).await?;
    Ok(ids)
}
