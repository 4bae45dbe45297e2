//! Serves a status page to anybody.
//!
//! A page has one path, and its query selects the rest, so that a proxy needs a single rule. No response here quotes the
//! request or the cause of a failure.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, LazyLock};

use aws_lc_rs::digest::{SHA256, digest};
use axum::body::Bytes;
use axum::extract::rejection::PathRejection;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64;
use flate2::Compression;
use vigil_backend::status_pages::{PublishedPage, Rendition};
use vigil_net::host::{is_loopback_for_browsers, without_port};
use vigil_status_page::render::{self, Message, STYLE};
use vigil_status_page::{Page, View};

use super::forms;
use crate::app::App;
use crate::auth::host::host;
use crate::auth::need::Need;
use crate::http::failure::Failure;
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::middleware::guard::check_rate;
use crate::schemas::{Operation, json_text};
use crate::web::gzip;

const HTML: &str = "text/html; charset=utf-8";
/// Lets a proxy absorb a crowd, while a browser asks again at each load.
const CACHING: &str = "public, max-age=0, s-maxage=10";

pub(super) fn routes(api: &mut Routes) {
    api.get("/status/{page}", Need::Nothing, named, |op| {
        op.id("showStatusPage").summary("Show a published status page");
        op.details("With `confirm` or `unsubscribe`, it shows a button and changes nothing.");
        op.with(describe_page);
        op.query("format").one_of(&["html", "json", "rss"]).about("The form of the page");
        op.response(200)
            .about("The page, in the form that was asked for")
            .media("text/html")
            .of::<String>()
            .json::<View>()
            .media("application/rss+xml")
            .of::<String>();
        op.response(304).about("It has the `ETag` that `If-None-Match` names");
        op.response(404).about("No such page is published").media("text/html").of::<String>();
    });
    api.post("/status/{page}", Need::Nothing, named, |op| {
        op.id("subscribeToStatusPage").summary("Subscribe to a status page, confirm that, or unsubscribe");
        op.details(
            "Without a token, it asks for a confirmation mail. The answer is the same whether or not the address is \
             subscribed.",
        );
        op.with(describe_page);
        op.body()
            .media("application/x-www-form-urlencoded")
            .schema(json_text!({ "type": "object", "properties": { "email": { "type": "string" } } }));
        op.response(200).about("It is done").media("text/html").of::<String>();
        op.response(400).about("That is not an e-mail address").media("text/html").of::<String>();
        op.response(404).about("The page or the token is unknown").media("text/html").of::<String>();
        op.response(503).about("The page takes no more subscriptions at the moment").media("text/html").of::<String>();
    });
}

fn describe_page(op: &mut Operation) {
    op.path("page").about("Id of the page");
    op.query("confirm").about("The token from a confirmation mail");
    op.query("unsubscribe").about("The token from the mail about an update");
    op.response(429).about("Too many requests").media("text/html").of::<String>();
}

/// Allows the page's own style sheet, its icon and its forms.
static POLICY: LazyLock<HeaderValue> = LazyLock::new(|| {
    let style = BASE64.encode(digest(&SHA256, STYLE.as_bytes()).as_ref());
    let policy = format!(
        "default-src 'none'; style-src 'sha256-{style}'; img-src data:; form-action 'self'; base-uri 'none'; \
         frame-ancestors 'none'"
    );
    HeaderValue::try_from(policy).expect("Base64 is ASCII")
});

/// `GET` and `POST /status/{page}`
pub(super) async fn named(
    State(app): State<Arc<App>>,
    id: Result<Path<String>, PathRejection>,
    request: Request,
) -> Response {
    match id {
        Ok(Path(id)) => answer(&app, Some(id), request).await,
        Err(_) => not_found(),
    }
}

/// `GET` and `POST /` of the listener for status pages.
pub(super) async fn root(State(app): State<Arc<App>>, request: Request) -> Response {
    answer(&app, None, request).await
}

async fn answer(app: &App, id: Option<String>, request: Request) -> Response {
    if let Err(failure) = check_rate(app, None, &request) {
        return failed(None, &failure);
    }
    let Ok(backend) = super::backend(app) else { return not_found() };
    let pages = match backend.published().await {
        Ok(pages) => pages,
        Err(failure) => return failed(None, &Failure::Cluster(failure)),
    };
    let found = match id {
        Some(id) => pages.get_key_value(&id),
        None => of_host(&pages, &request),
    };
    let page = found.map(|(_, published)| &published.page);
    let params = Params::of_uri(request.uri());
    // The links in old mails must work after a page is withdrawn.
    if let Some(token) = params.peek("unsubscribe") {
        return forms::unsubscribe(app, backend, page, token.to_owned(), request).await;
    }
    let Some((id, published)) = found else { return not_found() };
    if let Some(token) = params.peek("confirm") {
        return forms::confirm(app, backend, page, token.to_owned(), request).await;
    }
    if request.method() == Method::POST {
        return forms::subscribe(app, backend, id, &published.page, request).await;
    }
    match params.peek("format") {
        None | Some("html") => send(&published.html, HTML, request.headers()),
        Some("json") => send(&published.json, "application/json", request.headers()),
        Some("rss") => send(&published.feed, "application/rss+xml; charset=utf-8", request.headers()),
        Some(_) => not_found(),
    }
}

/// Returns the page whose address has the host of the request. The only page also answers to an IP address, but not
/// to another name, which may be that of a page that was withdrawn.
fn of_host<'a>(
    pages: &'a BTreeMap<String, PublishedPage>,
    request: &Request,
) -> Option<(&'a String, &'a PublishedPage)> {
    let host = host(request.uri(), request.headers()).unwrap_or_default();
    let name = without_port(&host);
    let is_nameless = is_loopback_for_browsers(name) || name.parse::<IpAddr>().is_ok();
    let is_asked_for = |page: &Page| without_port(page.authority()).eq_ignore_ascii_case(name);
    pages.iter().find(|(_, published)| (is_nameless && pages.len() == 1) || is_asked_for(&published.page))
}

fn send(rendition: &Rendition, content_type: &'static str, request: &HeaderMap) -> Response {
    // The tag is weak, because it stands for the plain and the compressed body.
    let tag = format!("\"{}\"", rendition.tag);
    let is_unchanged = gzip::items(request, header::IF_NONE_MATCH).any(|known| known.trim_start_matches("W/") == tag);
    let mut response = if is_unchanged {
        StatusCode::NOT_MODIFIED.into_response()
    } else if gzip::is_accepted(request) {
        let compressed =
            rendition.gzip.get_or_init(|| Arc::from(&*gzip::compress(&rendition.bytes, Compression::fast())));
        ([(header::CONTENT_ENCODING, "gzip")], Bytes::from_owner(Arc::clone(compressed))).into_response()
    } else {
        Bytes::from_owner(Arc::clone(&rendition.bytes)).into_response()
    };
    let headers = response.headers_mut();
    headers.insert(header::ETAG, HeaderValue::try_from(format!("W/{tag}")).expect("a hash is ASCII"));
    headers.insert(header::VARY, HeaderValue::from_static("accept-encoding"));
    headers.insert(header::ACCESS_CONTROL_ALLOW_ORIGIN, HeaderValue::from_static("*"));
    protected(response, content_type, CACHING)
}

fn protected(mut response: Response, content_type: &'static str, caching: &'static str) -> Response {
    let headers = response.headers_mut();
    headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static(caching));
    headers.insert(header::CONTENT_SECURITY_POLICY, POLICY.clone());
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(header::REFERRER_POLICY, HeaderValue::from_static("same-origin"));
    response
}

pub(super) fn ask(page: Option<&Page>, message: Message<'_>) -> Response {
    protected(render::message(page, message).into_response(), HTML, "no-store")
}

pub(super) fn say(status: StatusCode, page: Option<&Page>, heading: &str, text: &str) -> Response {
    (status, ask(page, Message { heading, text, button: None })).into_response()
}

pub(super) fn not_found() -> Response {
    say(StatusCode::NOT_FOUND, None, "Not found", "There is no status page at this address.")
}

/// Answers a failure that the visitor can do nothing about.
pub(super) fn failed(page: Option<&Page>, failure: &Failure) -> Response {
    tracing::debug!(code = %failure.code(), "cannot answer a visitor of a status page");
    let Failure::RateLimited { wait, .. } = failure else {
        let text = "This cannot be done at the moment. Please try again later.";
        return say(StatusCode::SERVICE_UNAVAILABLE, page, "Not available", text);
    };
    let answer = say(StatusCode::TOO_MANY_REQUESTS, page, "Too many requests", "Please try again later.");
    ([(header::RETRY_AFTER, (wait.as_secs() + 1).to_string())], answer).into_response()
}
