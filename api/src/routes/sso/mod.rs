//! `/v1/sso`: signing in with a company account, by OpenID Connect, LDAP or a client certificate.

mod ldap_routes;
mod oidc_routes;

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::from_fn;
use axum::response::Response;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use vigil_accounts::{Method, PersonId};
use vigil_backend::{FailureKind, SsoCheck, SsoMethod, SsoReport};
use vigil_signin::rate_limits::RateKey;
use vigil_signin::sso::admission::{Admission, admit, groups, mapped_groups};
use vigil_signin::sso::{Identity, Sso, SsoError, SsoSettings, Tested};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::cookies::Jar;
use crate::auth::need::Need;
use crate::auth::sign_in_answer::SignInAnswer;
use crate::http::failure::{Failure, refusal};
use crate::http::routes::Routes;
use crate::http::{json_body, public_url, reply};
use crate::middleware::guard;
use crate::routes::accounts::{self, Proof, SignInClient};
use crate::routes::local_accounts::to_the_end;
use crate::schemas::{Operation, json_text};

pub(super) fn routes(api: &mut Routes) {
    let all = Routes::of(&[own_routes, oidc_routes::routes, ldap_routes::routes]);
    api.merge(all.route_layer(from_fn(to_the_end)));
}

fn own_routes(api: &mut Routes) {
    api.get("/v1/sso", Need::Nothing, methods, |op| {
        op.id("ssoMethods").summary("List the available single sign-on methods");
        op.details(
            "The sign-in routes below `/v1/sso` fail with these codes:\n\n\
             | status | code | cause |\n\
             |---|---|---|\n\
             | 401 | `sso_refused` | the provider or the certificate check refused, or the browser did not start this \
             sign-in at `web.public_url` |\n\
             | 401 | `sign_in_failed` | wrong name or password, or a disabled account |\n\
             | 403 | `sso_no_group` | none of the user's groups is mapped |\n\
             | 404 | `sso_not_set_up` | this node does not offer the method |\n\
             | 502 | `sso_provider` | the provider's response cannot be used; see the node's log and `POST \
             /v1/sso/test` |\n\
             | 503 | `sso_unreachable` | the provider cannot be reached |",
        );
        op.response(200)
            .json::<SsoMethods>()
            .about("The methods")
            .example(json_text!({ "oidc": true, "ldap": false, "certificate": false }));
    });
    api.post("/v1/sso/certificate", Need::Nothing, by_certificate, |op| {
        op.id("certificateLogin").summary("Sign in with the connection's client certificate");
        op.body().json::<CertificateRequest>().example(json_text!({}));
        op.with(session_response);
        op.errors(&[401, 403, 404]);
    });
    api.get("/v1/sso/settings", Need::Administer, settings, |op| {
        op.id("ssoSettings").summary("Get the active single sign-on settings, without secrets");
        op.response(200).json::<SsoSettings>().about("The settings; null for a method that is not configured").example(
            json_text!({
                "oidc": {
                    "issuer": "https://login.example.com", "client_id": "vigil", "token_endpoint_auth_method": null,
                    "scopes": ["openid", "profile", "email"], "groups_claim": "groups", "device_flow": true,
                    "redirect_uri": "https://logs.example.com/v1/sso/oidc/callback"
                },
                "ldap": null, "certificate": null
            }),
        );
        op.errors(&[401, 403]);
    });
    api.post("/v1/sso/test", Need::Administer, test, |op| {
        op.id("ssoTest").summary("Test the identity providers");
        op.body().json::<TestRequest>().example(json_text!({ "ldap_user": "grace" }));
        op.response(200).json::<SsoReport>().about("One result per configured method").example(json_text!({
            "checks": [{ "method": "ldap", "ok": true, "detail": "ldap://ldap.example answers over TLS" }]
        }));
    });
}

fn session_response(op: &mut Operation) {
    op.response(200).json::<SignInAnswer>().about("A session").example(json_text!({
        "session": "vigil_session_…", "user": "…", "expires": "2026-01-31T13:00:00Z",
        "ends": "2026-02-01T00:00:00Z"
    }));
}

/// The methods of single sign-on that are set up.
#[derive(Serialize, JsonSchema)]
struct SsoMethods {
    oidc: bool,
    ldap: bool,
    certificate: bool,
}

/// `GET /v1/sso`: lists the methods that a sign-in page should offer.
async fn methods(State(app): State<Arc<App>>) -> Response {
    let Sso { oidc, ldap, certificates, .. } = &*app.options.sso;
    let methods = SsoMethods { oidc: oidc.is_some(), ldap: ldap.is_some(), certificate: certificates.is_some() };
    reply::json(StatusCode::OK, &methods)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "CertificateLogin")]
struct CertificateRequest {
    /// Set session cookies instead of returning the secret.
    #[serde(default)]
    cookie: bool,
}

/// `POST /v1/sso/certificate`
async fn by_certificate(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let certificates = app.options.sso.certificates.as_ref().ok_or_else(|| not_set_up("certificates"))?;
    let sign_in = SignIn::begin(&app, &request, Method::Certificate)?;
    let jar = Jar::of(&app, &request);
    let identity = certificates.identity(request.extensions().get(), now_s(&app));
    let wanted: CertificateRequest = json_body::read(&app, request).await?;
    Ok(jar.answer(sign_in.finish(identity.map_err(Failure::from)).await?, wanted.cookie))
}

/// `GET /v1/sso/settings`
async fn settings(State(app): State<Arc<App>>, request: Request) -> Response {
    let redirect_uri = public_url::link(&app, &request, oidc_routes::CALLBACK);
    reply::json(StatusCode::OK, &app.options.sso.shown_settings(redirect_uri))
}

/// One attempt to sign in.
struct SignIn<'a> {
    app: &'a App,
    act: AuditedAction,
    method: Method,
    address: RateKey,
    client: SignInClient,
    /// The account to record a failure for, if the request identifies one.
    claimed: Option<PersonId>,
}

impl<'a> SignIn<'a> {
    /// Applies a rate limit, since the guard does not limit routes that need no credentials.
    fn begin(app: &'a App, request: &Request, method: Method) -> Result<SignIn<'a>, Failure> {
        let address = guard::address(request);
        let limited = |wait| Failure::RateLimited { who: "this address", wait };
        app.options.sso.addresses.take(address, app.options.clock.now()).map_err(limited)?;
        let client = SignInClient::of(app, request);
        Ok(SignIn { app, act: AuditedAction::of("user.login", request), method, address, client, claimed: None })
    }

    /// Starts a session for the identity that the provider confirmed.
    async fn finish(self, identity: Result<Identity, Failure>) -> Result<SignInAnswer, Failure> {
        let account = async {
            let identity = identity?;
            Ok((account(self.app, &identity).await?, identity))
        };
        let account = account.await;
        self.finish_as(account).await
    }

    /// Starts a session, or audits the failure under the same rate limit as the guard's refusals.
    async fn finish_as(self, account: Result<(PersonId, Identity), Failure>) -> Result<SignInAnswer, Failure> {
        let SignIn { app, act, method, address, client, claimed } = self;
        match account {
            Ok((person, identity)) => {
                let lacks_groups = identity.is_incomplete && !mapped_groups(&app.accounts()?.directory()).is_empty();
                let groups = groups(&identity);
                let proof = Proof { person, method, groups, lacks_groups, not_after: identity.not_after };
                accounts::sign_in(app, act, &client, proof).await
            }
            Err(failure) if app.limits.refusals.take(address, app.options.clock.now()).is_ok() => {
                act.signing_in(claimed, method).end(app, Err(failure)).await
            }
            Err(failure) => {
                app.meter.unrecorded_refusal();
                Err(failure)
            }
        }
    }
}

/// Returns the account of a user who is admitted.
async fn account(app: &App, identity: &Identity) -> Result<PersonId, Failure> {
    let accounts = app.accounts()?;
    match admit(&accounts.directory(), identity) {
        Admission::Unchanged(person) => Ok(person),
        Admission::Provision(profile) => accounts.provision(profile).await,
        Admission::GroupsUnknown => {
            let message = "the identity provider has confirmed who you are, but did not send your groups";
            let hint = "try again; an administrator finds the cause in the node's log";
            Err(refusal(FailureKind::Upstream, "sso_groups_unknown", message, hint))
        }
        Admission::NoGroup => {
            let message = "none of your groups has access to this cluster";
            let count = identity.groups.len();
            let hint = format!(
                "groups that the provider reports: {count}; an administrator maps one with `vigil group set --external`"
            );
            Err(refusal(FailureKind::Forbidden, "sso_no_group", message, &hint))
        }
    }
}

/// Details about the company's servers go to the node's log, not to the unauthenticated client.
impl From<SsoError> for Failure {
    fn from(error: SsoError) -> Failure {
        let (kind, code, message) = match &error {
            SsoError::Refused(why) => {
                return refusal(FailureKind::Unauthenticated, "sso_refused", why, "try again, or ask an administrator");
            }
            SsoError::Unreachable(_) => {
                (FailureKind::Unavailable, "sso_unreachable", "the identity provider cannot be reached")
            }
            SsoError::Provider(_) => {
                (FailureKind::Upstream, "sso_provider", "the identity provider's answer cannot be used")
            }
        };
        tracing::warn!(%error, "single sign-on failed");
        refusal(kind, code, message, "local accounts still work; an administrator sees why with `vigil sso test`")
    }
}

fn not_set_up(section: &str) -> Failure {
    let hint = format!("an administrator sets `sso.{section}`: see the guide on single sign-on");
    refusal(FailureKind::NotFound, "sso_not_set_up", "this node does not offer this way to sign in", &hint)
}

fn now_s(app: &App) -> i64 {
    app.backend.now().millis() / 1_000
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "SsoTestRequest")]
struct TestRequest {
    /// Look up this user and return their groups.
    ldap_user: Option<String>,
}

/// `POST /v1/sso/test`
async fn test(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let act = AuditedAction::of("sso.test", &request);
    let redirect_uri = public_url::link(&app, &request, oidc_routes::CALLBACK);
    let wanted: TestRequest = json_body::read(&app, request).await?;
    let sso = &app.options.sso;
    let mut results = Vec::new();
    if sso.oidc.is_some() {
        results.push((SsoMethod::Oidc, oidc_routes::call(&app, move |oidc| Ok(oidc.test(&redirect_uri))).await?));
    }
    if let Some(ldap) = &sso.ldap {
        let mapped = mapped_groups(&app.accounts()?.directory());
        results.push((SsoMethod::Ldap, ldap.test(wanted.ldap_user.as_deref(), &mapped).await));
    }
    if let Some(certificates) = &sso.certificates {
        results.push((SsoMethod::Certificate, certificates.test()));
    }
    let check = |(method, result): (SsoMethod, Result<Tested, SsoError>)| match result {
        Ok(Tested { detail, warnings }) => SsoCheck { method, ok: true, detail, warnings },
        Err(error) => SsoCheck { method, ok: false, detail: error.to_string(), warnings: Vec::new() },
    };
    let report = SsoReport { checks: results.into_iter().map(check).collect() };
    Ok(reply::json(StatusCode::OK, &act.end(&app, Ok(report)).await?))
}
