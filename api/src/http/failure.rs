//! Request failures, with the status, code and hint of each.

use std::borrow::Cow;
use std::ops::Range;
use std::time::Duration;

use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use schemars::JsonSchema;
use serde::Serialize;
use tokio::task::JoinError;
use vigil_backend::{ClusterFailure, ContainsSecret, FailureKind, Unavailable, fail, mask_secrets};
use vigil_crdt::control::Role;
use vigil_index::MemoryExceeded;
use vigil_ingest::limits::KEYED_REQUEST_BYTES_MAX;
use vigil_metrics::SampleCounts;
use vigil_node::Refusal;
use vigil_signin::SignInError;

use crate::auth::need::Need;
use crate::http::reply;
use crate::limits::{IDEMPOTENCY_KEY_BYTES_MAX, INGEST_REQUESTS_MAX, TAILS_MAX};

/// Why a request failed.
#[derive(Clone, Debug, PartialEq, thiserror::Error)]
pub(crate) enum Failure {
    #[error("there is nothing at `{0}`")]
    UnknownPath(String),
    #[error("`{path}` does not answer {method}")]
    WrongMethod { path: String, method: String },
    #[error("parameter `{name}`: {why}")]
    Parameter { name: String, why: String },
    #[error("there is no parameter `{name}`")]
    UnknownParameter { name: String, known: &'static [&'static str] },
    #[error("events of type `{0}` cannot be read")]
    ContentType(String),
    #[error("samples sent as `{0}` cannot be read")]
    SampleFormat(String),
    #[error("text in the charset `{0}` cannot be read, only UTF-8")]
    Charset(String),
    #[error("a body encoded as `{0}` cannot be read")]
    ContentEncoding(String),
    #[error("the body is larger than {limit} bytes")]
    TooLarge { limit: usize },
    #[error("the body cannot be read: {0}")]
    Body(String),
    #[error("no body data was received for {} seconds", .0.as_secs())]
    Slow(Duration),
    #[error("no events in the body")]
    NoEvents,
    #[error("every event in the body was rejected: {0}")]
    AllRejected(String),
    #[error("the Idempotency-Key is not 1 to {IDEMPOTENCY_KEY_BYTES_MAX} visible ASCII characters")]
    Key,
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error("{INGEST_REQUESTS_MAX} ingest requests are already running")]
    IngestFull,
    #[error("the input `{0}` is closed by the settings of this node")]
    Closed(&'static str),
    #[error("this node does not store {0}")]
    Unstored(&'static str),
    #[error("too many request bodies are buffered at once")]
    KeyedFull,
    #[error("{TAILS_MAX} tails are open already")]
    TailsFull,
    #[error("{message}")]
    QueryParse { span: Range<usize>, message: String, hint: Option<String>, rendered: String },
    #[error("parameters of type `{0}` cannot be read")]
    QueryType(String),
    #[error("{0}")]
    Query(String),
    #[error("{0}")]
    Evaluation(String),
    #[error("{0}")]
    CursorGone(String),
    #[error("{0}")]
    QueryBusy(String),
    #[error(transparent)]
    QueryMemory(MemoryExceeded),
    #[error("no answer within {} s", .0.as_secs_f64())]
    QueryTimeout(Duration),
    #[error("{0}")]
    EventId(String),
    #[error("this node does not hold event `{id}`")]
    EventMissing { id: String, behind: String },
    #[error("this event cannot be read, because {0}")]
    EventAbsent(vigil_backend::Absence),
    #[error("this event was erased")]
    EventErased,
    #[error("not ready: {0}")]
    NotReady(String),
    #[error("no data is served: {0}")]
    NotServing(Unavailable),
    #[error("this node answers only to a loopback name, not to the host `{0}`")]
    Host(String),
    #[error("a page of `{0}` must not send requests to this node")]
    Origin(String),
    #[error("a request with a session cookie must come from a page of this node")]
    Csrf,
    #[error("too many failed attempts to sign in")]
    Attempts(Duration),
    #[error("{stored} events are stored; {rejected} are not, the first: {first}")]
    SomeRejected { stored: u64, rejected: u64, first: String },
    #[error("{} (samples refused: {}, stored: {})", .refusal.message, .refusal.samples, .written.samples())]
    SamplesRefused { written: SampleCounts, refusal: vigil_metrics::Refusal },
    #[error("{0}")]
    NoStreams(String),
    #[error("this needs a token")]
    NoToken { first: bool },
    #[error("invalid token: it is mistyped, expired or revoked")]
    WrongToken,
    #[error("the Authorization header is not `Bearer SECRET`, nor Basic with the secret as the password")]
    Authorization,
    #[error("this needs the role {}, and `{name}` is {}", .need.role(), .role.name())]
    Forbidden { need: Need, name: String, role: Role },
    #[error("this needs the role {}, which this user does not have", .0.role())]
    UserForbidden(Need),
    #[error("this needs a signed-in user")]
    NoSession,
    #[error(transparent)]
    Denied(#[from] vigil_query::Denied),
    #[error("the filter that limits {caller} cannot be read by this version: {why}")]
    Scope { caller: String, why: String },
    #[error("too many requests of {who}")]
    RateLimited { who: &'static str, wait: Duration },
    #[error("invalid request: {0}")]
    Request(String),
    #[error("the request contains the secret of a token, and its content is stored for others to read")]
    Secret,
    #[error(transparent)]
    Cluster(#[from] ClusterFailure),
    #[error("{0}")]
    Internal(String),
}

/// The body of every error response: `{"error": …}`.
#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
#[schemars(rename = "Error")]
pub(crate) struct ErrorBody {
    code: Cow<'static, str>,
    message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    hint: Option<String>,
    /// Byte range of the error in `q`.
    #[serde(skip_serializing_if = "Option::is_none")]
    span: Option<Span>,
    /// The query with the error underlined, for a terminal.
    #[serde(skip_serializing_if = "Option::is_none")]
    rendered: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, JsonSchema)]
struct Span {
    start: usize,
    end: usize,
}

#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ErrorAnswer")]
pub(crate) struct Envelope {
    error: ErrorBody,
}

impl Failure {
    /// Creates a failure for an invalid parameter value.
    pub(crate) fn parameter(name: &str, why: impl std::fmt::Display) -> Failure {
        Failure::Parameter { name: name.to_owned(), why: why.to_string() }
    }

    /// Returns the stable error code.
    pub(crate) fn code(&self) -> Cow<'static, str> {
        match self {
            Failure::Cluster(failure) => Cow::Owned(failure.code.clone()),
            failure => Cow::Borrowed(failure.kind().1),
        }
    }

    /// Returns the status and the code.
    fn kind(&self) -> (StatusCode, &'static str) {
        match self {
            Failure::UnknownPath(_) => (StatusCode::NOT_FOUND, "unknown_path"),
            Failure::WrongMethod { .. } => (StatusCode::METHOD_NOT_ALLOWED, "wrong_method"),
            Failure::Parameter { .. } => (StatusCode::BAD_REQUEST, "bad_parameter"),
            Failure::UnknownParameter { .. } => (StatusCode::BAD_REQUEST, "unknown_parameter"),
            Failure::ContentType(_) => (StatusCode::UNSUPPORTED_MEDIA_TYPE, "content_type"),
            Failure::SampleFormat(_) => (StatusCode::UNSUPPORTED_MEDIA_TYPE, "content_type"),
            Failure::Charset(_) => (StatusCode::UNSUPPORTED_MEDIA_TYPE, "content_type"),
            Failure::ContentEncoding(_) => (StatusCode::UNSUPPORTED_MEDIA_TYPE, "content_encoding"),
            Failure::TooLarge { .. } => (StatusCode::PAYLOAD_TOO_LARGE, "too_large"),
            Failure::Body(_) => (StatusCode::BAD_REQUEST, "broken_body"),
            Failure::Slow(_) => (StatusCode::REQUEST_TIMEOUT, "slow_body"),
            Failure::NoEvents => (StatusCode::BAD_REQUEST, "no_events"),
            Failure::AllRejected(_) => (StatusCode::BAD_REQUEST, "all_rejected"),
            Failure::SomeRejected { .. } => (StatusCode::BAD_REQUEST, "some_rejected"),
            Failure::SamplesRefused { .. } => (StatusCode::BAD_REQUEST, "samples_refused"),
            Failure::NoStreams(_) => (StatusCode::UNPROCESSABLE_ENTITY, "no_streams"),
            Failure::Key => (StatusCode::BAD_REQUEST, "bad_idempotency_key"),
            Failure::Closed(_) => (StatusCode::FORBIDDEN, "closed"),
            Failure::Unstored(_) => (StatusCode::NOT_FOUND, "not_stored"),
            Failure::Refused(refusal) => refusal_kind(refusal),
            Failure::IngestFull | Failure::KeyedFull | Failure::TailsFull => (StatusCode::TOO_MANY_REQUESTS, "busy"),
            Failure::QueryParse { .. } => (StatusCode::BAD_REQUEST, "query_parse"),
            Failure::QueryType(_) => (StatusCode::UNSUPPORTED_MEDIA_TYPE, "content_type"),
            Failure::Query(_) => (StatusCode::BAD_REQUEST, "query"),
            Failure::Evaluation(_) => (StatusCode::UNPROCESSABLE_ENTITY, "evaluation"),
            Failure::CursorGone(_) => (StatusCode::GONE, "cursor_gone"),
            Failure::QueryBusy(_) => (StatusCode::TOO_MANY_REQUESTS, "busy"),
            Failure::QueryMemory(MemoryExceeded::Alone { .. }) => (StatusCode::UNPROCESSABLE_ENTITY, "query_memory"),
            Failure::QueryMemory(MemoryExceeded::WithOthers { .. }) => (StatusCode::TOO_MANY_REQUESTS, "query_memory"),
            Failure::QueryTimeout(_) => (StatusCode::GATEWAY_TIMEOUT, "timeout"),
            Failure::EventId(_) => (StatusCode::BAD_REQUEST, "bad_event_id"),
            Failure::EventMissing { .. } | Failure::EventAbsent(_) => (StatusCode::NOT_FOUND, "no_such_event"),
            Failure::EventErased => (StatusCode::GONE, "erased"),
            Failure::NotReady(_) => (StatusCode::SERVICE_UNAVAILABLE, "not_ready"),
            Failure::NotServing(_) => (StatusCode::SERVICE_UNAVAILABLE, "not_serving"),
            Failure::Host(_) => (StatusCode::FORBIDDEN, "foreign_host"),
            Failure::Origin(_) => (StatusCode::FORBIDDEN, "foreign_origin"),
            Failure::Csrf => (StatusCode::FORBIDDEN, "csrf"),
            Failure::Attempts(_) => (StatusCode::TOO_MANY_REQUESTS, "too_many_attempts"),
            Failure::NoToken { .. } => (StatusCode::UNAUTHORIZED, "token_needed"),
            Failure::WrongToken => (StatusCode::UNAUTHORIZED, "wrong_token"),
            Failure::Authorization => (StatusCode::UNAUTHORIZED, "bad_authorization"),
            Failure::Forbidden { .. } | Failure::UserForbidden(_) => (StatusCode::FORBIDDEN, "role_needed"),
            Failure::NoSession => (StatusCode::FORBIDDEN, "session_needed"),
            Failure::Denied(_) => (StatusCode::FORBIDDEN, "class_denied"),
            Failure::Scope { .. } => (StatusCode::FORBIDDEN, "scope_unreadable"),
            Failure::RateLimited { .. } => (StatusCode::TOO_MANY_REQUESTS, "rate_limited"),
            Failure::Request(_) => (StatusCode::BAD_REQUEST, "bad_request"),
            Failure::Secret => (StatusCode::BAD_REQUEST, "secret_in_request"),
            Failure::Cluster(failure) => (status_of(failure.kind), "cluster"),
            Failure::Internal(_) => (StatusCode::INTERNAL_SERVER_ERROR, "internal"),
        }
    }

    /// Returns a suggested fix for the client.
    fn hint(&self) -> Option<String> {
        let hint = match self {
            Failure::UnknownPath(_) => "GET / lists the endpoints, GET /openapi.json describes them",
            Failure::WrongMethod { .. } => "the Allow header names the methods",
            Failure::UnknownParameter { known, .. } => return Some(known_parameters(known)),
            Failure::ContentType(_) => {
                "send application/x-ndjson, application/json, text/csv or text/plain; without a Content-Type the first bytes decide"
            }
            Failure::SampleFormat(_) => {
                "send application/x-protobuf compressed with snappy; version 2.0 adds `;proto=io.prometheus.write.v2.Request`"
            }
            Failure::Charset(_) => "convert it first, for instance with iconv -t utf-8",
            Failure::ContentEncoding(_) => "send gzip, zstd, deflate or no Content-Encoding",
            Failure::TooLarge { limit } if *limit == KEYED_REQUEST_BYTES_MAX => {
                "a body with an Idempotency-Key is buffered in full; split it, or send it without the key"
            }
            Failure::TooLarge { .. } => "split the body into several requests",
            Failure::NoEvents => "send one event a line",
            Failure::SomeRejected { .. } => {
                "correct those and send them alone; resending the stored ones would duplicate them"
            }
            Failure::Refused(Refusal::NoSpace(_)) => {
                "free some disk space: ingest then resumes automatically, and queries still work"
            }
            Failure::Refused(Refusal::KeyReused) => "use a new key for a new body",
            Failure::Unstored(_) => "ask another member of the cluster",
            Failure::Closed(_) => "open it: `enabled: true` below the source in `sources`",
            Failure::IngestFull | Failure::KeyedFull => "send the request again after Retry-After seconds",
            Failure::QueryParse { hint, .. } => return hint.clone(),
            Failure::QueryType(_) => "send a JSON object or a form; or use GET",
            Failure::CursorGone(_) => "repeat the query without the cursor",
            Failure::QueryTimeout(_) => "narrow the query (`from`, more filters), or raise `timeout`",
            Failure::QueryMemory(MemoryExceeded::Alone { .. }) => {
                "narrow the query, add a limit, group by fewer fields, or raise query.memory"
            }
            Failure::QueryMemory(MemoryExceeded::WithOthers { .. }) => {
                "try again after Retry-After seconds, narrow the query, or raise query.memory"
            }
            Failure::EventErased => "`vigil privacy status` shows what was erased, and when",
            Failure::EventAbsent(absence) if absence.can_pass() => "try again later, and see: vigil peers",
            Failure::EventId(_) => "copy the `_id` of a row",
            Failure::EventMissing { behind, .. } if !behind.is_empty() => {
                return Some(format!("this node is still replicating from {behind}; try again later"));
            }
            Failure::Host(_) => {
                "use 127.0.0.1 or localhost, or bind the node to the address that you mean; behind a proxy, set web.public_url"
            }
            Failure::NoToken { first: true } => {
                "make the first one on the machine of the node: `vigil token create NAME --role admin`"
            }
            Failure::NoToken { .. } => {
                "sign in with `vigil login`, or send `Authorization: Bearer SECRET`; `vigil token create` makes one"
            }
            Failure::WrongToken => "`vigil token list` shows the tokens, `vigil token create` makes one",
            Failure::Authorization => "send one header `Authorization: Bearer SECRET`",
            Failure::UserForbidden(_) => "an administrator gives roles: `vigil user role`, `vigil group add`",
            Failure::NoSession => "sign in with `vigil login`, and leave the token out",
            Failure::Forbidden { .. } => "use a token of that role; `vigil token create NAME --role ROLE` makes one",
            Failure::Denied(_) => {
                "ask for another class, or use a token that names it: `vigil token create NAME --role reader --class CLASS`"
            }
            Failure::Scope { .. } => "update this node, or create the token again",
            Failure::RateLimited { .. } => "send fewer, larger requests; retry after Retry-After seconds",
            Failure::Cluster(failure) => return Some(failure.hint.clone()).filter(|hint| !hint.is_empty()),
            Failure::Secret => "leave it out; if others have seen it, revoke the token: `vigil token revoke SECRET`",
            Failure::Csrf => "use the public address, and repeat the CSRF cookie in the header X-Vigil-CSRF",
            Failure::Attempts(wait) => return Some(format!("try again in {} s", wait.as_secs() + 1)),
            Failure::Origin(_) => "send it from a program, not from a web page",
            _ => return None,
        };
        Some(hint.to_owned())
    }

    /// Returns the number of seconds after which a retry makes sense.
    pub(crate) fn retry_after(&self) -> Option<u64> {
        match self {
            Failure::Refused(Refusal::Busy { retry_after_ms, .. }) => Some(retry_after_ms.div_ceil(1_000).max(1)),
            Failure::Refused(Refusal::Stopping) => Some(5),
            Failure::IngestFull | Failure::KeyedFull | Failure::QueryBusy(_) => Some(1),
            Failure::QueryMemory(MemoryExceeded::WithOthers { .. }) => Some(2),
            Failure::TailsFull | Failure::NotReady(_) | Failure::NotServing(_) => Some(5),
            Failure::RateLimited { wait, .. } | Failure::Attempts(wait) => {
                Some(wait.as_secs_f64().ceil().max(1.0) as u64)
            }
            _ => None,
        }
    }

    /// Returns the `error` object of the response.
    pub(crate) fn body(&self) -> ErrorBody {
        let (span, rendered) = match self {
            Failure::QueryParse { span, rendered, .. } => {
                (Some(Span { start: span.start, end: span.end }), Some(rendered.clone()))
            }
            _ => (None, None),
        };
        let masked = |text: String| mask_secrets(&text).into_owned();
        let hint = self.hint().map(masked);
        let rendered = rendered.map(masked);
        ErrorBody { code: self.code(), message: self.message(), hint, span, rendered }
    }

    /// Returns the message with secrets masked. A path or a name may contain a secret by mistake, and clients and
    /// proxies log responses.
    pub(crate) fn message(&self) -> String {
        mask_secrets(&self.to_string()).into_owned()
    }

    /// Formats the failure as plain text: the message and the hint, or the query with the error marked.
    pub(crate) fn plain(&self) -> String {
        let text = match (self, self.hint()) {
            (Failure::QueryParse { rendered, .. }, _) => format!("{rendered}\n"),
            (failure, Some(hint)) => format!("{failure}\nhint: {hint}\n"),
            (failure, None) => format!("{failure}\n"),
        };
        mask_secrets(&text).into_owned()
    }

    /// Builds a response with `answer` as the body, and the status and headers of this failure.
    pub(crate) fn respond(&self, answer: impl Serialize) -> Response {
        let mut response = reply::json(self.kind().0, &answer);
        if let Some(seconds) = self.retry_after() {
            response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from(seconds));
        }
        if response.status() == StatusCode::UNAUTHORIZED {
            // Bearer first, for programs. Browsers support only Basic.
            for scheme in ["Bearer realm=\"vigil\"", "Basic realm=\"vigil\", charset=\"UTF-8\""] {
                response.headers_mut().append(header::WWW_AUTHENTICATE, HeaderValue::from_static(scheme));
            }
        }
        response
    }
}

impl Failure {
    /// Converts the failure to a plain-text response with its status and headers.
    pub(crate) fn into_plain(self) -> Response {
        let text = self.plain();
        // Keep the headers, which say when to retry.
        let mut response = self.into_response().map(|_| text.into());
        response.headers_mut().remove(header::CONTENT_LENGTH);
        let plain = HeaderValue::from_static("text/plain; charset=utf-8");
        response.headers_mut().insert(header::CONTENT_TYPE, plain);
        response
    }

    /// Returns the HTTP status.
    pub(crate) fn status(&self) -> StatusCode {
        self.kind().0
    }

    /// Returns whether the status is 400.
    pub(crate) fn is_bad_request(&self) -> bool {
        self.kind().0 == StatusCode::BAD_REQUEST
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let mut response = self.respond(Envelope { error: self.body() });
        // An input may rewrite the failure in its own format.
        response.extensions_mut().insert(self);
        response
    }
}

/// Work on another thread has panicked, or was cancelled by the stop.
impl From<JoinError> for Failure {
    fn from(error: JoinError) -> Failure {
        Failure::Internal(error.to_string())
    }
}

impl From<SignInError> for Failure {
    fn from(error: SignInError) -> Failure {
        match error {
            SignInError::Attempts(wait) => Failure::Attempts(wait),
            SignInError::Busy => Failure::QueryBusy(error.to_string()),
            SignInError::NoRandomness | SignInError::Hashing => Failure::Internal(error.to_string()),
        }
    }
}

impl From<ContainsSecret> for Failure {
    fn from(_: ContainsSecret) -> Failure {
        Failure::Secret
    }
}

/// Builds an error response. It is written to the audit log, so it must not contain a name or an address.
pub(crate) fn refusal(kind: FailureKind, code: &str, message: &str, hint: &str) -> Failure {
    fail(kind, code, message, hint).into()
}

fn refusal_kind(refusal: &Refusal) -> (StatusCode, &'static str) {
    match refusal {
        Refusal::Busy { .. } => (StatusCode::TOO_MANY_REQUESTS, "busy"),
        Refusal::NoSpace(_) => (StatusCode::INSUFFICIENT_STORAGE, "no_space"),
        Refusal::Store(_) => (StatusCode::SERVICE_UNAVAILABLE, "store"),
        Refusal::Stopping => (StatusCode::SERVICE_UNAVAILABLE, "stopping"),
        Refusal::Fenced(_) => (StatusCode::SERVICE_UNAVAILABLE, "fenced"),
        Refusal::KeyReused => (StatusCode::UNPROCESSABLE_ENTITY, "key_reused"),
    }
}

/// Returns the HTTP status of a failure that the node reports.
fn status_of(kind: FailureKind) -> StatusCode {
    match kind {
        FailureKind::Invalid => StatusCode::BAD_REQUEST,
        FailureKind::Unauthenticated => StatusCode::UNAUTHORIZED,
        FailureKind::Forbidden => StatusCode::FORBIDDEN,
        FailureKind::NotFound => StatusCode::NOT_FOUND,
        FailureKind::Conflict => StatusCode::CONFLICT,
        FailureKind::TooLarge => StatusCode::PAYLOAD_TOO_LARGE,
        FailureKind::Incomplete => StatusCode::UNPROCESSABLE_ENTITY,
        FailureKind::Busy => StatusCode::TOO_MANY_REQUESTS,
        FailureKind::Internal => StatusCode::INTERNAL_SERVER_ERROR,
        FailureKind::Upstream => StatusCode::BAD_GATEWAY,
        FailureKind::Unavailable => StatusCode::SERVICE_UNAVAILABLE,
        FailureKind::Timeout => StatusCode::GATEWAY_TIMEOUT,
        FailureKind::NoSpace => StatusCode::INSUFFICIENT_STORAGE,
    }
}

fn known_parameters(known: &[&str]) -> String {
    match known {
        [] => "this request takes no parameters".to_owned(),
        known => format!("the parameters are {}", known.join(", ")),
    }
}
