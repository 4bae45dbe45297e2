//! `GET /v1/privacy/report`: counts the data held about a subject, or lists each event with `export=true`.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures::{StreamExt, stream};
use serde_json::json;
use vigil_backend::{Access, Found, Missing};
use vigil_index::Row;

use super::search::{Search, SearchParams, note_gaps};
use super::{accounts, assets, subscriptions};
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::access;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::query::{Deadline, Pager};

/// Timeout of a report.
const TIME_LIMIT: Duration = Duration::from_secs(600);
/// Approximate size of each response chunk.
const CHUNK_BYTES: usize = 64 * 1024;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/privacy/report", Need::Read, report, |op| {
        op.id("subjectReport").summary("Report the data held about a subject");
        op.details(
            "Returns counts by class, node, source and field, or with `export` the events as NDJSON. The subject is \
             not recorded in the audit log or the slow query log.",
        );
        op.query("subject").required().about("VQL filter, such as `user.email:\"anna@x.example\"`");
        op.query("from").about("Start of the time range, inclusive");
        op.query("to").about("End of the time range, exclusive");
        op.query("class").about("Comma-separated classes; defaults to all except `control`");
        op.query("export").boolean().default(false).about("Return the events, one per line");
        op.response(200)
            .about("The counts, or the exported events")
            .json::<Found>()
            .media("application/x-ndjson")
            .of::<crate::schemas::rows::Row>();
        op.errors(&[400]);
    });
}

/// Returns the counts, or streams the events.
async fn report(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("privacy.report", &request);
    let access = access::of(&request).clone();
    let permission = access::permission(&access, app.backend.now())?;
    let mut params = Params::of_uri(request.uri());
    let mut take = |name: &str| Ok::<String, Failure>(params.take(name)?.unwrap_or_default());
    let subject = take("subject")?;
    let from = take("from")?;
    let to = take("to")?;
    let class = take("class")?;
    let export = params.read::<bool>("export")?.unwrap_or(false);
    params.finish(&["subject", "from", "to", "class", "export"])?;
    if subject.trim().is_empty() {
        return Err(Failure::parameter("subject", "is missing: a filter such as user.email:\"x\""));
    }
    let classes: Vec<String> = class.split(',').filter(|name| !name.is_empty()).map(str::to_owned).collect();
    let requested = SearchParams { filter: &subject, name: "subject", from: &from, to: &to, classes: &classes };
    let search = Search::read(&app, &requested, &permission)?;
    let deadline = Deadline::within(TIME_LIMIT);
    let people = accounts::named(&app, &search, &access);
    let (accounts, _) = accounts::reports(&app, &people, &[]).await;
    let assets = assets::find(&app, assets::named(&search, &people, &access)).await?;
    let unlisted = search.unlisted(&app, deadline).await?;
    let mut stored = Found { accounts, assets, partial_reason: unlisted, ..Found::default() };
    subscriptions::find(&app, &search, &access, &mut stored).await?;
    if export {
        act.with("report.export", "true").end(&app, Ok(())).await?;
        return Ok(streamed(app, stored, search.pagers(), deadline, access));
    }
    let mut find = search.finder(&app, deadline);
    search.scan(&app, &mut find).await?;
    let mut found = find.end();
    found.partial_reason = found.partial_reason.or(stored.partial_reason);
    found.accounts = stored.accounts;
    found.assets = stored.assets;
    found.subscriptions = stored.subscriptions;
    found.missing = Missing::shown_to(&access, found.missing);
    let act = act.with("report.events", found.events.to_string());
    act.end(&app, Ok(())).await?;
    Ok(reply::json(StatusCode::OK, &found))
}

/// `stored` has what is held besides events.
fn streamed(app: Arc<App>, stored: Found, pagers: Vec<Pager>, deadline: Deadline, access: Access) -> Response {
    let Found { accounts, assets, subscriptions, partial_reason, .. } = stored;
    let accounts = accounts.iter().map(|account| json!({ "account": account }));
    let subscriptions = subscriptions.iter().map(|subscription| json!({ "subscription": subscription }));
    let assets = assets.iter().map(|assets| json!({ "assets": assets }));
    let lines = accounts.chain(assets).chain(subscriptions).map(|line| Ok(Bytes::from(format!("{line}\n"))));
    let pagers = pagers.into_iter().rev().collect();
    let gaps = Found { partial_reason, ..Found::default() };
    let writer = Writer { app, access, pagers, deadline, rows: Vec::new().into_iter(), gaps };
    let pieces = stream::iter(lines.collect::<Vec<_>>()).chain(stream::try_unfold(writer, Writer::piece));
    ([(header::CONTENT_TYPE, "application/x-ndjson")], Body::from_stream(pieces)).into_response()
}

/// Streams the events class by class.
struct Writer {
    app: Arc<App>,
    access: Access,
    /// In reverse order: the next pager is last.
    pagers: Vec<Pager>,
    deadline: Deadline,
    rows: std::vec::IntoIter<Row>,
    /// What the pages so far may be missing.
    gaps: Found,
}

impl Writer {
    /// Returns the next chunk. An error aborts the response, so that it cannot be mistaken for complete.
    async fn piece(mut self) -> io::Result<Option<(Bytes, Writer)>> {
        let mut out = Vec::new();
        while out.len() < CHUNK_BYTES {
            if let Some(row) = self.rows.next() {
                row.write_json(&mut out);
                out.push(b'\n');
                continue;
            }
            // Send buffered output before fetching the next page.
            if !out.is_empty() {
                break;
            }
            let Some(pager) = self.pagers.last_mut() else { break };
            match pager.next(&self.app, self.deadline).await {
                Ok(Some(page)) => {
                    note_gaps(&mut self.gaps, &page.answer, page.missing);
                    self.rows = page.answer.rows.into_iter();
                }
                Ok(None) => drop(self.pagers.pop()),
                // Omit the cause: it may quote the filter.
                Err(_) => return Err(io::Error::other("the report was aborted")),
            }
        }
        if out.is_empty() {
            out = self.last_line().unwrap_or_default().into_bytes();
        }
        Ok((!out.is_empty()).then(|| (Bytes::from(out), self)))
    }

    /// Returns the line that ends an incomplete export, once.
    fn last_line(&mut self) -> Option<String> {
        let Found { missing, partial_reason, .. } = std::mem::take(&mut self.gaps);
        if missing.is_empty() && partial_reason.is_none() {
            return None;
        }
        let missing = Missing::shown_to(&self.access, missing);
        Some(format!("{}\n", json!({ "_incomplete": { "missing": missing, "partial_reason": partial_reason } })))
    }
}
