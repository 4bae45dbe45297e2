//! `/v1/sso/oidc`: the browser's round trip to the provider, and the device flow for the CLI.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use data_encoding::BASE64URL_NOPAD;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_accounts::Method;
use vigil_backend::{FailureKind, run_blocking};
use vigil_signin::sso::SsoError;
use vigil_signin::sso::oidc::{Device, Flow, Oidc, Polled, rejected};

use super::{SignIn, not_set_up, now_s, session_response};
use crate::app::App;
use crate::auth::cookies::{self, COOKIE_TIME, Jar};
use crate::auth::need::Need;
use crate::http::failure::{Failure, refusal};
use crate::http::params::Params;
use crate::http::routes::Routes;
use crate::http::{json_body, public_url, reply};
use crate::limits::CLUSTER_REQUEST_BYTES_MAX;
use crate::schemas::json_text;

/// The path of the redirect URI.
pub(super) const CALLBACK: &str = "/v1/sso/oidc/callback";
/// Holds the secret of the flow and the path to return to.
const COOKIE: &str = "oidc";
/// Time allowed for signing in at the provider.
const FLOW_TIME: Duration = Duration::from_secs(900);
/// Maximum length of the return path, which must fit into a cookie.
const RETURN_BYTES_MAX: usize = 2_048;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/sso/oidc/start", Need::Nothing, start, |op| {
        op.id("oidcStart").summary("Redirect a browser to the OpenID provider");
        op.query("return_to").about("Path on this node to open after sign-in; defaults to `/`");
        op.response(303).about("Redirect to the provider; a cookie binds the sign-in to this browser");
        op.errors(&[400, 404, 502, 503]);
    });
    api.get(CALLBACK, Need::Nothing, callback, |op| {
        op.id("oidcCallback").summary("Complete a browser sign-in (redirect URI)");
        op.query("code").about("Set by the provider");
        op.query("state").about("Set by the provider");
        op.query("iss").about("Set by the provider");
        op.query("error").about("Set by the provider");
        op.response(303).about("Redirect to `return_to`, with the session cookies");
        op.errors(&[401, 403, 404, 502, 503]);
    });
    api.post("/v1/sso/oidc/device", Need::Nothing, begin_device, |op| {
        op.id("oidcDevice").summary("Start the device flow");
        op.response(200)
            .json::<Device>()
            .about("The instructions to show the user, and the secret for polling")
            .example(json_text!({
                "device_code": "…", "user_code": "BCDF-GHJK", "verification_uri": "https://id.example/device",
                "verification_uri_complete": null, "expires_in": 600, "interval": 5
            }));
        op.errors(&[401, 404, 502, 503]);
    });
    api.post("/v1/sso/oidc/device/token", Need::Nothing, poll_device, |op| {
        op.id("oidcDeviceToken").summary("Poll for the user's confirmation of the code");
        op.body().json::<Poll>().example(json_text!({ "device_code": "…" }));
        op.with(session_response);
        op.response(202)
            .json::<DevicePending>()
            .about("Not confirmed yet; with `slow_down`, increase the polling interval by 5 s")
            .example(json_text!({ "slow_down": false }));
        op.errors(&[401, 403, 404, 502, 503]);
    });
}

/// `GET /v1/sso/oidc/start`
async fn start(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let login = login_page(&app, &request);
    begin(app, request).await.or_else(|failure| show_failure(login, failure))
}

/// `GET /v1/sso/oidc/callback`
async fn callback(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let login = login_page(&app, &request);
    finish(app, request).await.or_else(|failure| show_failure(login, failure))
}

/// The address of the sign-in page, if a browser sent the request.
fn login_page(app: &App, request: &Request) -> Option<String> {
    cookies::wants_html(request.headers()).then(|| public_url::link(app, request, "/login"))
}

/// A person is sent to the sign-in page, which explains the failure; a program gets it as usual.
fn show_failure(login: Option<String>, failure: Failure) -> Result<Response, Failure> {
    match login {
        Some(login) => redirect(&format!("{login}?error={}", failure.code())),
        None => Err(failure),
    }
}

async fn begin(app: Arc<App>, request: Request) -> Result<Response, Failure> {
    SignIn::begin(&app, &request, Method::Oidc)?;
    let mut params = Params::of_uri(request.uri());
    let return_to = params.take("return_to")?.unwrap_or_else(|| "/".to_owned());
    params.finish(&["return_to"])?;
    if !is_own_path(&return_to) {
        return Err(Failure::parameter("return_to", "must be a path of this node, such as /v1/me"));
    }
    let jar = Jar::of(&app, &request);
    let redirect_uri = public_url::link(&app, &request, CALLBACK);
    let flow = Flow::random();
    let cookie = format!("{}.{}", flow.0, BASE64URL_NOPAD.encode(return_to.as_bytes()));
    let mut response = redirect(&call(&app, move |oidc| oidc.authorization_url(&flow, &redirect_uri)).await?)?;
    jar.set(&mut response, COOKIE, &cookie, FLOW_TIME);
    Ok(response)
}

/// Providers add parameters of their own, so unknown ones are ignored.
async fn finish(app: Arc<App>, request: Request) -> Result<Response, Failure> {
    let issuer = &provider(&app)?.issuer;
    let sign_in = SignIn::begin(&app, &request, Method::Oidc)?;
    let jar = Jar::of(&app, &request);
    let mut params = Params::of_uri(request.uri());
    let state = params.take("state")?.unwrap_or_default();
    let is_from_issuer = params.take("iss")?.is_none_or(|named| named == *issuer);
    let begun = jar.get(COOKIE).and_then(|cookie| read_cookie(&cookie));
    let begun = begun.filter(|(flow, _)| flow.has_state(&state) && is_from_issuer);
    let return_to = begun.as_ref().map_or_else(|| "/".to_owned(), |(_, path)| path.clone());
    let mut destination = public_url::link(&app, &request, &return_to);
    let login = public_url::link(&app, &request, "/login");
    let redirect_uri = public_url::link(&app, &request, CALLBACK);
    let now_s = now_s(&app);
    let identity = match (begun, params.take("code")?) {
        (Some((flow, _)), Some(code)) => call(&app, move |oidc| oidc.redeem(&flow, &code, &redirect_uri, now_s)).await,
        // Anyone can send this, so it is never treated as a provider error, which would be logged.
        (Some(_), None) => {
            Err(SsoError::Refused(rejected(&params.take("error")?.unwrap_or_default()).to_string()).into())
        }
        (None, _) => {
            let hint = "start again at the node's public address and with cookies allowed";
            Err(refusal(
                FailureKind::Unauthenticated,
                "sso_refused",
                "this browser did not begin this sign-in, or took too long",
                hint,
            ))
        }
    };
    let signed_in = sign_in.finish(identity).await?;
    if signed_in.warning.is_some() {
        // The sign-in page shows the warning, with a link to go on.
        let next = form_urlencoded::byte_serialize(return_to.as_bytes()).collect::<String>();
        destination = format!("{login}?warning=groups_missing&next={next}");
    }
    let mut response = redirect(&destination)?;
    jar.clear(&mut response, COOKIE);
    jar.start(&mut response, &signed_in.session.unwrap_or_default(), COOKIE_TIME);
    Ok(response)
}

/// `POST /v1/sso/oidc/device`
async fn begin_device(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    check_device_flow(&app)?;
    SignIn::begin(&app, &request, Method::Oidc)?;
    Ok(reply::json(StatusCode::OK, &call(&app, |oidc| oidc.begin_device(&Flow::random())).await?))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "DevicePoll")]
pub(crate) struct Poll {
    device_code: String,
}

/// The user has not approved the device yet.
#[derive(Serialize, JsonSchema)]
struct DevicePending {
    /// Whether the identity provider asks for longer pauses between requests.
    slow_down: bool,
}

/// `POST /v1/sso/oidc/device/token`
async fn poll_device(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    check_device_flow(&app)?;
    let sign_in = SignIn::begin(&app, &request, Method::Oidc)?;
    let poll: Poll = json_body::read_within(&app, request, CLUSTER_REQUEST_BYTES_MAX).await?;
    let now_s = now_s(&app);
    let identity = match call(&app, move |oidc| oidc.poll_device(&poll.device_code, now_s)).await {
        Ok(Polled::Pending { slow_down }) => {
            return Ok(reply::json(StatusCode::ACCEPTED, &DevicePending { slow_down }));
        }
        Ok(Polled::Approved(identity)) => Ok(identity),
        Err(failure) => Err(failure),
    };
    Ok(reply::json(StatusCode::OK, &sign_in.finish(identity).await?))
}

/// Calls the provider outside of the request threads.
pub(super) async fn call<T: Send + 'static>(
    app: &App,
    work: impl FnOnce(&Oidc) -> Result<T, SsoError> + Send + 'static,
) -> Result<T, Failure> {
    let oidc = Arc::clone(provider(app)?);
    let _place = app.options.sso.oidc_calls.place().await?;
    let done = run_blocking(move || work(&oidc)).await;
    Ok(done.map_err(|_| Failure::Internal("internal error while calling the identity provider".to_owned()))??)
}

fn provider(app: &App) -> Result<&Arc<Oidc>, Failure> {
    app.options.sso.oidc.as_ref().ok_or_else(|| not_set_up("oidc"))
}

fn check_device_flow(app: &App) -> Result<(), Failure> {
    if provider(app)?.device_flow { Ok(()) } else { Err(not_set_up("oidc.device_flow")) }
}

fn read_cookie(cookie: &str) -> Option<(Flow, String)> {
    let (secret, path) = cookie.split_once('.')?;
    let path = String::from_utf8(BASE64URL_NOPAD.decode(path.as_bytes()).ok()?).ok()?;
    is_own_path(&path).then(|| (Flow(secret.to_owned()), path))
}

/// Validates a return path. It is appended to the public URL, so it cannot lead to another host, but it must not escape
/// the path prefix either.
fn is_own_path(text: &str) -> bool {
    let path = text.split(['?', '#']).next().unwrap_or_default().to_ascii_lowercase().replace("%2e", ".");
    let is_plain = text.len() <= RETURN_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_graphic());
    is_plain && path.starts_with('/') && !["//", "\\", ".."].iter().any(|part| path.contains(part))
}

fn redirect(url: &str) -> Result<Response, Failure> {
    let location =
        HeaderValue::from_bytes(url.as_bytes()).map_err(|_| Failure::Internal("a redirect has no valid URL".into()))?;
    Ok((StatusCode::SEE_OTHER, [(header::LOCATION, location)]).into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sign_in_returns_only_to_this_node() {
        for good in ["/", "/v1/me", "/explore?q=url:https://x/..#top"] {
            assert!(is_own_path(good), "{good}");
        }
        for bad in ["", "https://x.example", "//x.example", "/\\x", "@x.example", "/../x", "/%2E./x", "/a\nb"] {
            assert!(!is_own_path(bad), "{bad}");
        }
    }
}
