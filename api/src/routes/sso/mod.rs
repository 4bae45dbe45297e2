//! `/v1/sso`: signing in with a company account, by OpenID Connect, LDAP or a client certificate.
//!
//! The provider is contacted once, at sign-in. Its response becomes an [`Identity`], which is exchanged for an ordinary
//! session.

mod certificate;
mod identity;
mod jwt;
mod ldap;
pub(crate) mod ldap_routes;
pub(crate) mod oidc;
pub(crate) mod oidc_routes;
mod settings;
pub(crate) mod shown_settings;

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::middleware::from_fn;
use axum::response::Response;
use rustls::server::danger::ClientCertVerifier;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::{Semaphore, SemaphorePermit};
use vigil_accounts::{External, Method, PersonId, Profile};
use vigil_backend::{FailureKind, SsoCheck, SsoMethod, SsoReport};

use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::cookies::Jar;
use crate::auth::need::Need;
use crate::auth::rate_limits::{Limiter, Rate, RateKey};
use crate::auth::sign_in_answer::SignInAnswer;
use crate::http::failure::{Failure, refusal};
use crate::http::routes::Routes;
use crate::http::{json_body, public_url, reply};
use crate::middleware::guard;
use crate::routes::accounts::{self, Accounts, Proof, SignInClient};
use crate::routes::local_accounts::to_the_end;
use crate::schemas::{Operation, json_text};
pub use certificate::AuthorityError;
use certificate::Certificates;
use identity::{Identity, SsoError, Tested};
use ldap::Ldap;
use oidc::Oidc;

pub(crate) use certificate::ClientChain;
pub use settings::SsoEnvironment;

/// Timeout of one request to a provider.
const TIME_LIMIT: Duration = Duration::from_secs(10);
/// Maximum number of concurrent sign-ins waiting on one provider.
const CALLS_MAX: usize = 32;
/// Rate limit per address; most requests cause a request to a provider.
const RATE: Rate = Rate { per_second: 5.0, burst: 100.0 };
/// The group that contains every user whom a provider accepts.
const ALL_USERS: &str = "*";
const NANOS: i64 = 1_000_000_000;

/// The single sign-on methods configured on this node; none by default.
pub struct Sso {
    oidc: Option<Arc<Oidc>>,
    ldap: Option<Ldap>,
    certificates: Option<Certificates>,
    oidc_calls: Calls,
    ldap_calls: Calls,
    addresses: Limiter,
}

impl Default for Sso {
    fn default() -> Sso {
        let [oidc_calls, ldap_calls] = [(); 2].map(|()| Calls(Semaphore::new(CALLS_MAX)));
        Sso { oidc: None, ldap: None, certificates: None, oidc_calls, ldap_calls, addresses: Limiter::new(RATE) }
    }
}

impl Sso {
    /// Whether clients should be asked for a certificate.
    pub fn takes_certificates(&self) -> bool {
        self.certificates.is_some()
    }

    /// Returns the verifier of client certificates for the TLS handshake.
    pub(crate) fn handshake_verifier(&self) -> Result<Option<Arc<dyn ClientCertVerifier>>, AuthorityError> {
        self.certificates.as_ref().map(Certificates::handshake_verifier).transpose()
    }
}

/// Prints no fields, because the settings contain secrets.
impl fmt::Debug for Sso {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Sso").finish_non_exhaustive()
    }
}

/// Bounds the threads and sockets that unauthenticated clients can make a node hold open to a provider.
struct Calls(Semaphore);

impl Calls {
    async fn place(&self) -> Result<SemaphorePermit<'_>, Failure> {
        let place = tokio::time::timeout(TIME_LIMIT, self.0.acquire()).await;
        place
            .ok()
            .and_then(Result::ok)
            .ok_or_else(|| Failure::QueryBusy("too many people are signing in at once".into()))
    }
}

pub(super) fn routes(api: &mut Routes) {
    let all = Routes::of(&[own_routes, oidc_routes::routes, ldap_routes::routes, shown_settings::routes]);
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
pub(crate) struct SsoMethods {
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
pub(crate) struct CertificateRequest {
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
                let lacks_groups = identity.is_incomplete && !mapped_groups(app.accounts()?).is_empty();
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

fn groups(identity: &Identity) -> Vec<String> {
    identity.groups.iter().cloned().chain([ALL_USERS.to_owned()]).collect()
}

/// Returns the names of the provider's groups that give access.
fn mapped_groups(accounts: &Accounts) -> BTreeSet<String> {
    let directory = accounts.directory();
    let names = directory.groups().flat_map(|group| &group.settings.external);
    names.filter(|name| *name != ALL_USERS).cloned().collect()
}

/// Returns the user's account. One is created only for members of a mapped group, since a provider may accept anyone.
async fn account(app: &App, identity: &Identity) -> Result<PersonId, Failure> {
    let accounts = app.accounts()?;
    let external = External { provider: identity.provider.clone(), subject: identity.subject.clone() };
    let directory = accounts.directory();
    let known = directory.external(&external);
    let is_mapped = !directory.known_groups(&groups(identity)).is_empty();
    if identity.is_incomplete {
        let has_own_role = known.is_some_and(|person| !directory.grants(person, &BTreeSet::new()).is_empty());
        if !is_mapped && !has_own_role {
            let message = "the identity provider has confirmed who you are, but did not send your groups";
            let hint = "try again; an administrator finds the cause in the node's log";
            return Err(refusal(FailureKind::Upstream, "sso_groups_unknown", message, hint));
        }
        // The stored profile may have a name and an address that are missing now.
        if let Some(person) = known {
            return Ok(person.id);
        }
    }
    if known.is_none() && !is_mapped {
        let count = identity.groups.len();
        let hint = format!(
            "groups that the provider reports: {count}; an administrator maps one with `vigil group set --external`"
        );
        return Err(refusal(
            FailureKind::Forbidden,
            "sso_no_group",
            "none of your groups has access to this cluster",
            &hint,
        ));
    }
    let name = identity.name.as_ref().or(identity.email.as_ref()).unwrap_or(&identity.subject).clone();
    let email = identity.email.clone().unwrap_or_default();
    accounts.provision(Profile { name, email, external: Some(external), ..Profile::default() }).await
}

fn not_set_up(section: &str) -> Failure {
    let hint = format!("an administrator sets `sso.{section}`: see the guide on single sign-on");
    refusal(FailureKind::NotFound, "sso_not_set_up", "this node does not offer this way to sign in", &hint)
}

fn now_s(app: &App) -> i64 {
    app.backend.now().0 / NANOS
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "SsoTestRequest")]
pub(crate) struct TestRequest {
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
        let mapped = mapped_groups(app.accounts()?);
        results.push((SsoMethod::Ldap, ldap.test(wanted.ldap_user.as_deref(), &mapped).await));
    }
    if let Some(certificates) = &sso.certificates {
        let read =
            certificates.verifier().map(|verifier| format!("authorities: {}", verifier.root_hint_subjects().len()));
        results.push((SsoMethod::Certificate, read.map(Tested::from).map_err(SsoError::from)));
    }
    let check = |(method, result): (SsoMethod, Result<Tested, SsoError>)| match result {
        Ok(Tested { detail, warnings }) => SsoCheck { method, ok: true, detail, warnings },
        Err(error) => SsoCheck { method, ok: false, detail: error.to_string(), warnings: Vec::new() },
    };
    let report = SsoReport { checks: results.into_iter().map(check).collect() };
    Ok(reply::json(StatusCode::OK, &act.end(&app, Ok(report)).await?))
}
