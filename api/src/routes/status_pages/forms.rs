//! The form that subscribes, and the links that confirm and unsubscribe.
//!
//! Mail scanners open every link, so a GET only shows a button. Nothing here is audited: an event would keep the
//! visitor's IP address, and let strangers write to the log.

use axum::extract::Request;
use axum::http::{Method, StatusCode};
use axum::response::Response;
use vigil_backend::status_pages::StatusPageBackend;
use vigil_backend::{ClusterFailure, FailureKind};
use vigil_model::Hash;
use vigil_signin::rate_limits::{Limiter, Rate, RateKey};
use vigil_status_page::Page;
use vigil_status_page::render::Message;

use super::public::{ask, failed, not_found, say};
use crate::app::App;
use crate::http::failure::Failure;
use crate::http::json_body;
use crate::http::params::Params;
use crate::limits::{STATUS_FORM_BYTES_MAX, SUBSCRIPTIONS_PER_CLIENT_HOUR, SUBSCRIPTIONS_PER_NODE_HOUR};
use crate::middleware::guard;

/// Limits the requests to subscribe, each of which writes to the log and may send a mail.
pub(crate) struct SubscriptionLimits {
    clients: Limiter,
    node: Limiter,
}

impl Default for SubscriptionLimits {
    fn default() -> SubscriptionLimits {
        let hourly = |requests: f64| Limiter::new(Rate { per_second: requests / 3_600.0, burst: requests });
        SubscriptionLimits { clients: hourly(SUBSCRIPTIONS_PER_CLIENT_HOUR), node: hourly(SUBSCRIPTIONS_PER_NODE_HOUR) }
    }
}

pub(super) async fn subscribe(
    app: &App,
    backend: &dyn StatusPageBackend,
    id: &str,
    page: &Page,
    request: Request,
) -> Response {
    let client = guard::address(&request);
    let body = json_body::collect(app, request, STATUS_FORM_BYTES_MAX).await.unwrap_or_default();
    let address = Params::of_form(&body).peek("email").unwrap_or_default().to_owned();
    let limits = &app.limits.subscriptions;
    let now = app.options.clock.now();
    let everybody = RateKey::Key(Hash::ZERO);
    if let Err(wait) = limits.clients.take(client, now).and_then(|()| limits.node.take(everybody, now)) {
        return failed(Some(page), &Failure::RateLimited { who: "visitors", wait });
    }
    let Err(failure) = backend.subscribe(id.to_owned(), address).await else {
        let text = "Unless this address is subscribed already, it gets a mail with a link to confirm. At most one such \
                    mail is sent in a day.";
        return say(StatusCode::OK, Some(page), "Check your mail", text);
    };
    limits.node.give_back(everybody);
    match failure.kind {
        FailureKind::Invalid => say(
            StatusCode::BAD_REQUEST,
            Some(page),
            "Not an e-mail address",
            "Enter an address such as ann@example.com.",
        ),
        FailureKind::NotFound => not_found(),
        _ => failed(Some(page), &Failure::Cluster(failure)),
    }
}

pub(super) async fn confirm(
    app: &App,
    backend: &dyn StatusPageBackend,
    page: Option<&Page>,
    token: String,
    request: Request,
) -> Response {
    if !is_submitted(app, request).await {
        let text = "You will get a mail for each update of a disruption or of maintenance.";
        return ask(page, Message { heading: "Confirm your subscription", text, button: Some("Subscribe") });
    }
    match backend.confirm(token).await {
        Ok(()) => say(StatusCode::OK, page, "You are subscribed", "Each mail has a link that ends the subscription."),
        Err(failure) => link_failed(page, failure),
    }
}

pub(super) async fn unsubscribe(
    app: &App,
    backend: &dyn StatusPageBackend,
    page: Option<&Page>,
    token: String,
    request: Request,
) -> Response {
    if !is_submitted(app, request).await {
        let text = "You will get no more mail, and your address will be deleted.";
        return ask(page, Message { heading: "End your subscription", text, button: Some("Unsubscribe") });
    }
    match backend.unsubscribe(token).await {
        Ok(()) => say(StatusCode::OK, page, "You are unsubscribed", "Your address is being deleted."),
        Err(failure) => link_failed(page, failure),
    }
}

/// Whether it is a POST. Its body is read and ignored: by RFC 8058 it only says `List-Unsubscribe=One-Click`.
async fn is_submitted(app: &App, request: Request) -> bool {
    if request.method() != Method::POST {
        return false;
    }
    let _ = json_body::collect(app, request, STATUS_FORM_BYTES_MAX).await;
    true
}

fn link_failed(page: Option<&Page>, failure: ClusterFailure) -> Response {
    if failure.kind != FailureKind::NotFound {
        return failed(page, &Failure::Cluster(failure));
    }
    let text = "It is incomplete or has expired, or this server does not know of it yet. Nothing was changed.";
    say(StatusCode::NOT_FOUND, page, "This link does not work", text)
}
