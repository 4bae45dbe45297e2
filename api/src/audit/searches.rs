//! Audits searches and exports, through whichever front end they arrive.
//!
//! The guard starts a [`SearchAudit`] for every route that reads events, and writes the event before the first byte of
//! the response is sent.

use std::sync::{Arc, Mutex, PoisonError};

use axum::extract::Request;
use axum::response::Response;
use vigil_backend::AuditedQueries;
use vigil_ingest::Pipeline;
use vigil_model::Timestamp;

use super::AuditedAction;
use crate::app::App;
use crate::auth::need::Need;
use crate::compat::{prometheus, tempo};
use crate::http::params::Params;

/// The field of the audit event that holds the query as it was written.
pub(super) const QUERY_TEXT: &str = "query.text";

/// The request header with which a client says that it saves the rows: `export`.
const PURPOSE_HEADER: &str = "x-vigil-purpose";

/// The beginnings of the routes that read events. `/v1/export` and privacy reports are always audited, by their handlers.
const ROUTES: [&str; 16] = [
    "/v1/query",
    "/v1/fields",
    "/v1/values/",
    "/v1/hits",
    "/v1/explain",
    "/v1/models/{name}/comparison",
    "/v1/report",
    "/v1/tail",
    "/v1/subscriptions/{name}/events",
    "/v1/events/",
    "/v1/traces",
    "/v1/audit/proof/",
    "/v1/backtest",
    "/loki/api/",
    "/select/",
    "/jaeger/",
];

/// The fields of the audit event, and the names that the front ends have for their parameters.
const FIELDS: [(&str, &[&str]); 8] = [
    (
        QUERY_TEXT,
        &["q", "query", "incident", "match", "match[]", "service", "operation", "tags", "tag", "query.attributes"],
    ),
    ("query.extra_filters", &["extra_filters", "extra_stream_filters"]),
    ("query.class", &["class"]),
    ("query.from", &["from", "start", "since"]),
    ("query.to", &["to", "end", "time"]),
    ("query.limit", &["limit"]),
    ("query.format", &["format"]),
    ("query.cursor", &["cursor"]),
];

/// Marks a response that hands out events in bulk.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Exported;

/// A request for events that may have to be audited.
#[derive(Debug)]
pub(crate) struct SearchAudit {
    action: AuditedAction,
    is_declared_export: bool,
    parameters: Mutex<Vec<(String, String)>>,
}

impl SearchAudit {
    /// Starts the audit of an admitted request, if it reads events. Its handler finds it among the extensions.
    pub(crate) fn begin(app: &App, route: &str, request: &mut Request) -> Option<Arc<SearchAudit>> {
        let is_read = request.extensions().get::<Need>() == Some(&Need::Read);
        let is_search = ROUTES.iter().any(|start| route.starts_with(start))
            || prometheus::is_search(route)
            || tempo::is_search(route);
        let reads_events = is_read && is_search;
        if !reads_events || app.options.audited_queries == AuditedQueries::Off {
            return None;
        }
        let audit = Arc::new(SearchAudit {
            action: AuditedAction::of("query.search", request),
            is_declared_export: request.headers().get(PURPOSE_HEADER).is_some_and(|purpose| purpose == "export"),
            parameters: Mutex::new(Params::of_uri(request.uri()).all()),
        });
        request.extensions_mut().insert(Arc::clone(&audit));
        Some(audit)
    }

    /// Records the parameters, once those of the body are known.
    pub(crate) fn note(&self, params: &Params) {
        *self.parameters.lock().unwrap_or_else(PoisonError::into_inner) = params.all();
    }

    /// Starts the audit of one of several searches in this request, each of which gets its own event.
    pub(crate) fn part(&self, params: &Params) -> SearchAudit {
        SearchAudit {
            action: self.action.clone(),
            is_declared_export: self.is_declared_export,
            parameters: Mutex::new(params.all()),
        }
    }

    /// Returns the step that writes the audit event, if the settings ask for one.
    pub(crate) fn end<'a>(&self, app: &'a App, response: &Response) -> impl Future<Output = ()> + use<'a> {
        let is_export = self.is_declared_export || response.extensions().get::<Exported>().is_some();
        let is_wanted = is_export || app.options.audited_queries == AuditedQueries::All;
        let status = response.status();
        let action = is_wanted.then(|| self.described(app.backend.now()));
        async move {
            let Some(action) = action else { return };
            let action = if is_export { action.named("query.export") } else { action };
            let outcome = if status.is_client_error() || status.is_server_error() { "failure" } else { "success" };
            action.with("http.response.status_code", status.as_str()).write(app, outcome, None).await;
        }
    }

    fn described(&self, now: Timestamp) -> AuditedAction {
        let parameters = self.parameters.lock().unwrap_or_else(PoisonError::into_inner);
        FIELDS.into_iter().fold(self.action.clone(), |action, (field, names)| {
            let given = parameters.iter().filter(|(name, _)| names.contains(&name.as_str()));
            let values: Vec<&str> = given.map(|(_, value)| value.as_str()).collect();
            let is_filter = field == QUERY_TEXT || field == "query.extra_filters";
            action.with(field, if is_filter { scrubbed(&values.join("\n"), now) } else { values.join("\n") })
        })
    }
}

/// Masks secrets as in an ingested message: people search for a leaked password by typing it.
fn scrubbed(text: &str, now: Timestamp) -> String {
    Pipeline::usual().scrubbed_text(text, now)
}
