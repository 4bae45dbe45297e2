//! Verifies the password and second factor of a local account, at sign-in and before either is changed.

use std::net::IpAddr;

use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::MutexGuard;
use vigil_accounts::{Method, PersonId};
use vigil_backend::FailureKind;
use vigil_passkeys::{Ceremony, Credential};
use vigil_signin::pending::Pending;
use vigil_signin::rate_limits::RateKey;
use vigil_signin::totp::Totp;
use vigil_signin::{SignInError, device_token, new_id, totp};

use super::account::TotpOffer;
use super::refusal;
use super::stored::Account;
use crate::app::App;
use crate::audit::AuditedAction;
use crate::auth::cookies::Jar;
use crate::http::failure::{ErrorBody, Failure};
use crate::http::public_url;
use crate::routes::accounts::{SignInClient, sign_in_failed};

/// The credentials in a request.
#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "PasswordProof")]
pub(crate) struct GivenCredentials {
    password: String,
    /// One-time code or recovery code, if the account has a second factor.
    #[serde(default)]
    code: String,
    /// Alternative to `code`: the result of PublicKeyCredential.toJSON().
    passkey: Option<Credential>,
}

impl GivenCredentials {
    /// Returns the code without the spaces that apps display in it.
    pub(super) fn code(&self) -> String {
        self.code.split_whitespace().collect()
    }
}

/// The parts of a request that are still needed after its body was read.
pub(super) struct Caller {
    pub(super) act: AuditedAction,
    pub(super) jar: Jar,
    pub(super) address: Option<IpAddr>,
    pub(super) client: SignInClient,
}

/// The identity that a caller claims.
pub(super) struct Claim<'a> {
    /// The name under which failed attempts are counted.
    pub(super) name: &'a str,
    pub(super) person: Option<PersonId>,
    pub(super) device: Device,
}

/// Evidence that the caller uses a known device.
pub(super) enum Device {
    /// A token from an earlier sign-in, not verified yet.
    Token(Option<String>),
    /// The caller is signed in.
    Session,
}

/// An account whose owner has just authenticated. Holds this node's lock on credential changes.
pub(super) struct Proved<'a> {
    pub(super) account: Account,
    pub(super) method: Method,
    _changing: MutexGuard<'a, ()>,
}

/// A failure, with what the client needs for its next step.
pub(super) struct Refused {
    pub(super) failure: Failure,
    pub(super) next: Option<Box<NextStep>>,
}

/// What a client has to add to its request.
pub(super) enum NextStep {
    GiveSecondFactor(SecondFactors),
    SetUpTotp(TotpOffer),
}

/// The second factors with which an account can answer.
#[derive(Serialize, JsonSchema)]
pub(super) struct SecondFactors {
    /// The account has an authenticator app.
    totp: bool,
    /// Options for PublicKeyCredential.parseRequestOptionsFromJSON; null if it has no passkey for this node.
    passkey: Option<Value>,
}

/// An error of a request that needs a password.
#[derive(Serialize, JsonSchema)]
pub(crate) struct CredentialsRefused {
    error: ErrorBody,
    /// Present with the code `second_factor_needed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    second_factor: Option<SecondFactors>,
    /// Present with the code `second_factor_setup`.
    #[serde(skip_serializing_if = "Option::is_none")]
    totp: Option<TotpOffer>,
}

impl From<Failure> for Refused {
    fn from(failure: Failure) -> Refused {
        Refused { failure, next: None }
    }
}

impl From<SignInError> for Refused {
    fn from(error: SignInError) -> Refused {
        Failure::from(error).into()
    }
}

impl IntoResponse for Refused {
    fn into_response(self) -> Response {
        let mut body = CredentialsRefused { error: self.failure.body(), second_factor: None, totp: None };
        match self.next.map(|next| *next) {
            Some(NextStep::GiveSecondFactor(factors)) => body.second_factor = Some(factors),
            Some(NextStep::SetUpTotp(offer)) => body.totp = Some(offer),
            None => return self.failure.into_response(),
        }
        self.failure.respond(body)
    }
}

impl Caller {
    pub(super) fn of(app: &App, action: &'static str, request: &Request) -> Caller {
        Caller {
            act: AuditedAction::of(action, request),
            jar: Jar::of(app, request),
            address: public_url::client(request),
            client: SignInClient::of(app, request),
        }
    }

    /// Audits a failed attempt. Attempts beyond the limits are recorded at a limited rate, so that they cannot fill the
    /// log.
    pub(super) async fn failed(
        &self,
        app: &App,
        person: Option<PersonId>,
        method: Method,
        failure: Failure,
    ) -> Failure {
        let address = RateKey::address(self.address.unwrap_or(IpAddr::from([0; 4])));
        if matches!(failure, Failure::Attempts(_))
            && app.limits.refusals.take(address, app.options.clock.now()).is_err()
        {
            app.meter.unrecorded_refusal();
        } else {
            let _ = self.act.clone().signing_in(person, method).end::<()>(app, Err(failure.clone())).await;
        }
        failure
    }

    /// Audits a correct password without the required second factor. If no sign-in follows, someone else may know the
    /// password.
    pub(super) async fn unfinished(&self, app: &App, person: PersonId) {
        self.act.clone().signing_in(Some(person), Method::Password).begin(app).await;
    }

    /// Verifies the credentials. Unknown names, disabled accounts and wrong passwords get the same response after the
    /// same work.
    pub(super) async fn prove<'a>(
        &self,
        app: &'a App,
        claim: Claim<'_>,
        given: &GivenCredentials,
    ) -> Result<Proved<'a>, Refused> {
        let accounts = app.accounts()?;
        let load = || claim.person.map_or(Ok(None), |person| Account::load(accounts, person));
        let now = app.options.clock.now();
        let device = match claim.device {
            // A device token becomes invalid when the password changes.
            Device::Token(token) => token.filter(|token| {
                let is_valid = || load().ok().flatten().is_some_and(|it| device_token::is_of(token, &it.password.hash));
                app.attempts.is_known(now, self.address, is_valid)
            }),
            Device::Session => claim.person.map(|person| person.to_string()),
        };
        let attempt = match app.attempts.begin(now, self.address, claim.name, device.as_deref()) {
            Ok(attempt) => attempt,
            Err(limited) => return Err(self.failed(app, claim.person, Method::Password, limited.into()).await.into()),
        };
        let password = load()?.map(|account| account.password);
        let hash = password.as_ref().map(|password| password.hash.as_str());
        match app.local.hasher.verify(&given.password, hash, device.is_some()).await {
            Ok(true) => {}
            Ok(false) => return Err(self.failed(app, claim.person, Method::Password, sign_in_failed()).await.into()),
            Err(busy) => {
                attempt.succeeded();
                return Err(busy.into());
            }
        }
        let changing = app.local.changing.lock().await;
        // The password may have been changed or reset during hashing.
        let account =
            load()?.filter(|account| Some(&account.password) == password.as_ref()).ok_or_else(sign_in_failed)?;
        let code = given.code();
        let (method, checked) = match &given.passkey {
            _ if account.factors.is_empty() => (Method::Password, Ok(())),
            Some(credential) => (Method::Passkey, check_passkey(app, &account, credential)),
            None if code.is_empty() => {
                attempt.succeeded();
                drop(changing);
                self.unfinished(app, account.id).await;
                return Err(second_factor_needed(app, &account)?);
            }
            None if code.len() == totp::DIGITS => {
                (Method::Totp, check_totp(app, &account, account.factors.totp.as_ref(), &code).await)
            }
            None => (Method::RecoveryCode, spend(app, &account, account.factors.recovery.mark_of(&code)).await),
        };
        if let Err(failure) = checked {
            drop(changing);
            return Err(self.failed(app, claim.person, method, failure).await.into());
        }
        attempt.succeeded();
        Ok(Proved { account, method, _changing: changing })
    }
}

fn second_factor_needed(app: &App, account: &Account) -> Result<Refused, Failure> {
    let challenge = new_id()?;
    let options = ceremony(app, &challenge).and_then(|ceremony| ceremony.request_options(&account.factors.passkeys));
    app.local.pending.put(app.options.clock.now(), Pending::LoginChallenge, account.generation(), &challenge);
    let hint = "send the request again with `code` (a one-time code or a recovery code) or `passkey`";
    let failure =
        refusal(FailureKind::Unauthenticated, "second_factor_needed", "this account has a second factor", hint);
    let factors = SecondFactors { totp: account.factors.totp.is_some(), passkey: options };
    Ok(Refused { failure, next: Some(Box::new(NextStep::GiveSecondFactor(factors))) })
}

/// Returns `None` unless the node's public URL has a host name, which browsers bind passkeys to.
pub(super) fn ceremony<'a>(app: &'a App, challenge: &'a str) -> Option<Ceremony<'a>> {
    let public = app.options.public.as_ref().filter(|public| public.host_name().parse::<IpAddr>().is_err())?;
    Some(Ceremony { origin: public.origin(), host: public.host_name(), challenge })
}

fn check_passkey(app: &App, account: &Account, credential: &Credential) -> Result<(), Failure> {
    let challenge = app.local.pending.take(app.options.clock.now(), Pending::LoginChallenge, account.generation());
    let verified =
        challenge.and_then(|challenge| ceremony(app, &challenge)?.verify(credential, &account.factors.passkeys));
    verified.ok_or_else(wrong_factor)
}

/// Verifies a one-time code and marks it as used.
pub(super) async fn check_totp(app: &App, account: &Account, totp: Option<&Totp>, code: &str) -> Result<(), Failure> {
    let attempt = app.attempts.begin_code(app.options.clock.now(), account.generation())?;
    let mark = totp.and_then(|totp| Some(totp.mark(totp::verify(&totp.secret, code, app.backend.now())?)));
    spend(app, account, mark).await?;
    attempt.succeeded();
    Ok(())
}

async fn spend(app: &App, account: &Account, mark: Option<String>) -> Result<(), Failure> {
    let is_fresh = app.accounts()?.spend(account.id, &mark.ok_or_else(wrong_factor)?).await?;
    if is_fresh { Ok(()) } else { Err(wrong_factor()) }
}

pub(super) fn wrong_factor() -> Failure {
    let hint = "each code works once: wait for the next one, and check the clocks of phone and node";
    refusal(
        FailureKind::Unauthenticated,
        "wrong_second_factor",
        "the second factor is wrong, expired or already used",
        hint,
    )
}
