//! `/v1/account/…`: users change their own password and second factors. A session is not enough: each change requires
//! the password and the current second factor.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::{StatusCode, header};
use axum::response::Response;
use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use vigil_accounts::PersonId;
use vigil_backend::FailureKind;
use vigil_passkeys::Credential;
use vigil_signin::pending::Pending;
use vigil_signin::recovery_codes::Recovery;
use vigil_signin::totp::Totp;
use vigil_signin::{new_id, totp};

use super::invitation::check_password;
use super::login::start_session;
use super::proof::{Caller, Claim, Device, GivenCredentials, Proved, Refused, ceremony, check_totp, wrong_factor};
use super::stored::{Account, PASSWORD};
use super::{body, refusal, refused_response};
use crate::app::App;
use crate::auth::need::Need;
use crate::auth::sign_in_answer::SignInAnswer;
use crate::http::failure::Failure;
use crate::http::reply;
use crate::http::routes::Routes;
use crate::routes::accounts::session_of;
use crate::schemas::{Operation, json_text};

const PASSKEYS_MAX: usize = 8;
const LABEL_CHARS_MAX: usize = 64;

pub(super) fn routes(api: &mut Routes) {
    api.get("/v1/account/factors", Need::Person, factors, |op| {
        op.id("listFactors").summary("List your second factors");
        op.response(200).json::<FactorsStatus>().about("The second factors, without secrets").example(json_text!({
            "totp": true, "passkeys": [{ "id": "a2V5", "label": "laptop", "host": "logs.example.com" }],
            "recovery_codes_left": 10
        }));
        op.errors(&[409]);
    });
    api.post("/v1/account/factors/remove", Need::Person, remove_factor, |op| {
        op.id("removeFactor").summary("Remove a second factor");
        op.body().json::<Removal>();
        op.response(200)
            .json::<RecoveryCodes>()
            .about("The factor is removed")
            .example(json_text!({ "recovery_codes": [] }));
        op.responses(&[401], refused_response);
        op.errors(&[404, 409]);
    });
    api.post("/v1/account/password", Need::Person, change_password, |op| {
        op.id("changePassword").summary("Change your password and end all your sessions");
        op.body().json::<NewPassword>();
        op.response(200)
            .json::<SignInAnswer>()
            .about("A new session; a cookie session is returned as a cookie")
            .example(json_text!({
                "session": "vigil_session_…", "user": "aeaqcaibaeaqcaibaeaqcaibae", "expires": "2026-01-31T13:00:00Z",
                "ends": "2026-02-01T00:00:00Z", "device": "mfrg….5f0c…"
            }));
        op.errors(&[400]);
        op.responses(&[401], refused_response);
    });
    api.post("/v1/account/totp", Need::Person, begin_totp, |op| {
        op.id("beginTotp").summary("Start setting up one-time codes");
        op.body().json::<GivenCredentials>();
        op.response(200)
            .json::<TotpOffer>()
            .about("The secret for an authenticator app; confirm it on this node within ten minutes")
            .example(json_text!({ "secret": "MFRG…", "uri": "otpauth://totp/Vigil:ada?secret=MFRG…&issuer=Vigil" }));
        op.responses(&[401], refused_response);
    });
    api.post("/v1/account/totp/confirm", Need::Person, confirm_totp, |op| {
        op.id("confirmTotp").summary("Finish setting up one-time codes");
        op.body().json::<Confirmation>();
        op.with(activated_response);
        op.errors(&[401, 409]);
    });
    api.post("/v1/account/passkeys/options", Need::Person, begin_passkey, |op| {
        op.id("beginPasskey").summary("Start adding a passkey");
        op.body().json::<GivenCredentials>();
        op.response(200)
            .about(
                "Options for PublicKeyCredential.parseCreationOptionsFromJSON; send the credential to this node \
                 within ten minutes",
            )
            .any_json()
            .schema(json_text!({ "type": "object", "required": ["challenge", "rp", "user", "pubKeyCredParams"] }))
            .example(json_text!({
                "challenge": "mfrg…", "rp": { "id": "logs.example.com", "name": "Vigil" },
                "user": { "id": "YWRh", "name": "ada", "displayName": "ada" },
                "pubKeyCredParams": [{ "type": "public-key", "alg": -7 }]
            }));
        op.responses(&[401], refused_response);
        op.errors(&[409]);
    });
    api.post("/v1/account/passkeys", Need::Person, add_passkey, |op| {
        op.id("addPasskey").summary("Finish adding a passkey");
        op.body().json::<NewPasskey>();
        op.with(activated_response);
        op.errors(&[401, 409]);
    });
    api.post("/v1/account/recovery-codes", Need::Person, renew_recovery_codes, |op| {
        op.id("renewRecoveryCodes").summary("Replace your recovery codes");
        op.body().json::<GivenCredentials>();
        op.response(200)
            .json::<RecoveryCodes>()
            .about("Ten new codes, which are returned only once")
            .example(json_text!({ "recovery_codes": ["mfrg-gzdf-mztw-q2lk-nnwg-23tp"] }));
        op.responses(&[401], refused_response);
        op.errors(&[404]);
    });
}

fn activated_response(op: &mut Operation) {
    op.response(200)
        .json::<RecoveryCodes>()
        .about("The factor is active. Includes recovery codes unless the account already has some")
        .example(json_text!({ "recovery_codes": [] }));
}

/// A signed-in user's request about their own local account.
struct OwnAccountRequest {
    caller: Caller,
    id: PersonId,
    name: String,
}

impl OwnAccountRequest {
    async fn read<T: DeserializeOwned>(
        app: &App,
        action: &'static str,
        request: Request,
    ) -> Result<(OwnAccountRequest, T), Failure> {
        let caller = Caller::of(app, action, &request);
        let id = session_of(&request).person;
        let order = body(app, request).await?;
        Ok((OwnAccountRequest { caller, id, name: load(app, id)?.name }, order))
    }

    async fn prove<'a>(&self, app: &'a App, given: &GivenCredentials) -> Result<Proved<'a>, Refused> {
        self.caller.prove(app, Claim { name: &self.name, person: Some(self.id), device: Device::Session }, given).await
    }

    /// Audits a change of the factors and responds with any new recovery codes.
    async fn changed(&self, app: &App, result: Result<Vec<String>, Failure>) -> Result<Response, Failure> {
        let codes = self.caller.act.end(app, result).await?;
        Ok(reply::json(StatusCode::OK, &RecoveryCodes { recovery_codes: codes }))
    }
}

/// Response to a change of second factors.
#[derive(Serialize, JsonSchema)]
struct RecoveryCodes {
    /// New recovery codes, which are shown only once; empty if there are no new ones.
    recovery_codes: Vec<String>,
}

fn load(app: &App, id: PersonId) -> Result<Account, Failure> {
    let hint = "the password and second factor of a company account are managed by the company";
    Account::load(app.accounts()?, id)?
        .ok_or_else(|| refusal(FailureKind::Conflict, "not_local", "this account has no password here", hint))
}

/// The second factors of an account.
#[derive(Serialize, JsonSchema)]
struct FactorsStatus {
    /// Whether an authenticator app is set up.
    totp: bool,
    passkeys: Vec<PasskeyStatus>,
    recovery_codes_left: usize,
}

/// A registered passkey.
#[derive(Serialize, JsonSchema)]
struct PasskeyStatus {
    id: String,
    /// The name chosen by its owner.
    label: String,
    /// The host name that it is bound to.
    host: String,
}

/// `GET /v1/account/factors`
async fn factors(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let account = load(&app, session_of(&request).person)?;
    let passkeys = account.factors.passkeys.iter().map(|key| PasskeyStatus {
        id: key.id.clone(),
        label: key.label.clone(),
        host: key.host.clone(),
    });
    let answer = FactorsStatus {
        totp: account.factors.totp.is_some(),
        passkeys: passkeys.collect(),
        recovery_codes_left: account.recovery_codes_left(app.accounts()?),
    };
    Ok(reply::json(StatusCode::OK, &answer))
}

#[derive(Deserialize, JsonSchema)]
struct NewPassword {
    #[serde(flatten)]
    given: GivenCredentials,
    new_password: String,
}

/// `POST /v1/account/password`: ends all sessions and returns a new one.
async fn change_password(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let cookie = !request.headers().contains_key(header::AUTHORIZATION);
    let (mut own, order): (_, NewPassword) = OwnAccountRequest::read(&app, "user.password.change", request).await?;
    check_password(&order.new_password, &own.name)?;
    let mut proved = own.prove(&app, &order.given).await?;
    let accounts = app.accounts()?;
    proved.account.password.hash = app.local.hasher.hash(&order.new_password).await?;
    let changed = async {
        accounts.write(own.id, PASSWORD, &proved.account.password).await?;
        accounts.end_sessions(own.id).await
    };
    own.caller.act.end(&app, changed.await).await?;
    own.caller.act = own.caller.act.named("user.login");
    Ok(start_session(&app, own.caller, proved, Vec::new(), cookie).await?)
}

/// A secret for an authenticator app, which takes effect once a code confirms it.
#[derive(Serialize, JsonSchema)]
pub(crate) struct TotpOffer {
    secret: String,
    /// The same secret as an `otpauth:` URI, for a QR code.
    uri: String,
}

/// `POST /v1/account/totp`: nothing changes until it is confirmed.
async fn begin_totp(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let (own, given) = OwnAccountRequest::read(&app, "user.totp.add", request).await?;
    let proved = own.prove(&app, &given).await?;
    Ok(reply::json(StatusCode::OK, &offer_totp(&app, &proved.account)?))
}

/// Generates a pending secret for an authenticator app.
pub(super) fn offer_totp(app: &App, account: &Account) -> Result<TotpOffer, Failure> {
    let secret = totp::new_secret()?;
    app.local.pending.put(app.options.clock.now(), Pending::TotpSecret, account.generation(), &secret);
    let uri = totp::uri(&secret, &account.name);
    Ok(TotpOffer { secret, uri })
}

#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "TotpConfirmation")]
struct Confirmation {
    code: String,
}

/// `POST /v1/account/totp/confirm`
async fn confirm_totp(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (own, order): (_, Confirmation) = OwnAccountRequest::read(&app, "user.totp.add", request).await?;
    let _changing = app.local.changing.lock().await;
    let code: String = order.code.split_whitespace().collect();
    own.changed(&app, enable_totp(&app, &mut load(&app, own.id)?, &code).await).await
}

/// Activates the pending secret if `code` is valid for it.
pub(super) async fn enable_totp(app: &App, account: &mut Account, code: &str) -> Result<Vec<String>, Failure> {
    let pending = app.local.pending.get(app.options.clock.now(), Pending::TotpSecret, account.generation());
    let secret = pending.ok_or_else(not_begun)?;
    let totp = Totp { id: new_id()?, secret };
    check_totp(app, account, Some(&totp), code).await?;
    app.local.pending.take(app.options.clock.now(), Pending::TotpSecret, account.generation());
    account.factors.totp = Some(totp);
    account.save_factors(app.accounts()?).await
}

fn not_begun() -> Failure {
    refusal(
        FailureKind::Conflict,
        "not_begun",
        "no second factor is being set up on this node",
        "start again and finish within ten minutes",
    )
}

/// `POST /v1/account/passkeys/options`
async fn begin_passkey(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let (own, given) = OwnAccountRequest::read(&app, "user.passkey.add", request).await?;
    let challenge = new_id()?;
    let ceremony = ceremony(&app, &challenge).ok_or_else(|| {
        refusal(
            FailureKind::Conflict,
            "public_url_needed",
            "a passkey is bound to a host name",
            "set web.public_url to an address with one",
        )
    })?;
    let Proved { account, .. } = &own.prove(&app, &given).await?;
    app.local.pending.put(app.options.clock.now(), Pending::CreationChallenge, account.generation(), &challenge);
    let options = ceremony.creation_options(&own.id.to_string(), &own.name, &account.factors.passkeys);
    Ok(reply::json(StatusCode::OK, &options))
}

#[derive(Deserialize, JsonSchema)]
struct NewPasskey {
    /// The result of PublicKeyCredential.toJSON().
    credential: Credential,
    #[serde(default)]
    #[schemars(length(max = 64))]
    label: String,
}

/// `POST /v1/account/passkeys`
async fn add_passkey(State(app): State<Arc<App>>, request: Request) -> Result<Response, Failure> {
    let (own, order): (_, NewPasskey) = OwnAccountRequest::read(&app, "user.passkey.add", request).await?;
    if order.label.chars().count() > LABEL_CHARS_MAX || order.label.contains(char::is_control) {
        return Err(Failure::Request(format!("a label must be one line of at most {LABEL_CHARS_MAX} characters")));
    }
    let _changing = app.local.changing.lock().await;
    let added = async {
        let mut account = load(&app, own.id)?;
        let pending = app.local.pending.take(app.options.clock.now(), Pending::CreationChallenge, account.generation());
        let challenge = pending.ok_or_else(not_begun)?;
        let passkey =
            ceremony(&app, &challenge).and_then(|ceremony| ceremony.register(&order.credential, &order.label));
        let passkeys = &mut account.factors.passkeys;
        passkeys.retain(|key| key.id != order.credential.id);
        if passkeys.len() >= PASSKEYS_MAX {
            return Err(refusal(
                FailureKind::Conflict,
                "too_many_passkeys",
                "the account has the maximum number of passkeys",
                "remove one",
            ));
        }
        passkeys.push(passkey.ok_or_else(wrong_factor)?);
        account.save_factors(app.accounts()?).await
    };
    own.changed(&app, added.await).await
}

/// `POST /v1/account/recovery-codes`: the old ones stop working.
async fn renew_recovery_codes(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let (own, given) = OwnAccountRequest::read(&app, "user.recovery_codes.renew", request).await?;
    let Proved { account, .. } = &mut own.prove(&app, &given).await?;
    if account.factors.is_empty() {
        return Err(no_such_factor().into());
    }
    account.factors.recovery = Recovery::default();
    Ok(own.changed(&app, account.save_factors(app.accounts()?).await).await?)
}

#[derive(Deserialize, JsonSchema)]
#[schemars(rename = "FactorRemoval")]
struct Removal {
    #[serde(flatten)]
    given: GivenCredentials,
    /// `totp`, or the id of a passkey.
    factor: String,
}

/// `POST /v1/account/factors/remove`
async fn remove_factor(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let (own, order): (_, Removal) = OwnAccountRequest::read(&app, "user.factor.remove", request).await?;
    let Proved { account, .. } = &mut own.prove(&app, &order.given).await?;
    let factors = &mut account.factors;
    if let Some(index) = factors.passkeys.iter().position(|key| key.id == order.factor) {
        factors.passkeys.remove(index);
    } else if order.factor == "totp" && factors.totp.is_some() {
        factors.totp = None;
    } else {
        return Err(no_such_factor().into());
    }
    if factors.is_empty() && app.options.second_factor_required {
        return Err(refusal(
            FailureKind::Conflict,
            "last_factor",
            "this node requires a second factor",
            "add another one first",
        )
        .into());
    }
    Ok(own.changed(&app, account.save_factors(app.accounts()?).await).await?)
}

fn no_such_factor() -> Failure {
    refusal(
        FailureKind::NotFound,
        "no_such_factor",
        "the account has no such second factor",
        "`vigil account show` lists them",
    )
}
