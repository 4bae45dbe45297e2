//! `POST /v1/auth/login`: exchanges a local account's password and second factor for a session.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use schemars::JsonSchema;
use serde::Deserialize;
use vigil_accounts::Method;
use vigil_backend::FailureKind;

use super::account::{enable_totp, offer_totp};
use super::proof::{Caller, Claim, Device, GivenCredentials, NextStep, Proved, Refused};
use super::{body, refusal, refused_response};
use crate::app::App;
use crate::auth::device_tokens;
use crate::auth::need::Need;
use crate::auth::sign_in_answer::SignInAnswer;
use crate::http::failure::Failure;
use crate::http::routes::Routes;
use crate::routes::accounts::{Proof, sign_in};
use crate::schemas::json_text;

pub(super) fn routes(api: &mut Routes) {
    api.post("/v1/auth/login", Need::Nothing, login, |op| {
        op.id("login").summary("Sign in with a local account");
        op.body().json::<Login>();
        op.response(200)
            .json::<SignInAnswer>()
            .about(
                "A session, with `recovery_codes` if new ones were generated. A 401 `second_factor_needed` includes \
                 `second_factor: {totp, passkey}`, where `passkey` holds options for the browser. A 401 \
                 `second_factor_setup` includes `totp: {secret, uri}`",
            )
            .example(json_text!({
                "session": "vigil_session_…", "user": "aeaqcaibaeaqcaibaeaqcaibae", "expires": "2026-01-31T13:00:00Z",
                "ends": "2026-02-01T00:00:00Z", "device": "mfrg….5f0c…"
            }));
        op.responses(&[401], refused_response);
        op.errors(&[429]);
    });
}

#[derive(Deserialize, JsonSchema)]
struct Login {
    name: String,
    #[serde(flatten)]
    given: GivenCredentials,
    /// Device token from an earlier sign-in; with it, failed attempts by others do not rate-limit this client.
    device: Option<String>,
    /// Set cookies instead of returning `session` and `device`.
    #[serde(default)]
    cookie: bool,
}

async fn login(State(app): State<Arc<App>>, request: Request) -> Result<Response, Refused> {
    let caller = Caller::of(&app, "user.login", &request);
    let login: Login = body(&app, request).await?;
    let name = login.name.trim();
    let person = app.accounts()?.directory().local(name).map(|person| person.id);
    let device = Device::Token(login.device.or_else(|| caller.jar.get(device_tokens::NAME)));
    let mut proved = caller.prove(&app, Claim { name, person, device }, &login.given).await?;
    let mut recovery_codes = Vec::new();
    if proved.account.factors.is_empty() && app.options.second_factor_required {
        let code = login.given.code();
        if code.is_empty() {
            caller.unfinished(&app, proved.account.id).await;
            let hint = "add `totp` to an authenticator app, and send the request again with its `code`";
            let failure = refusal(
                FailureKind::Unauthenticated,
                "second_factor_setup",
                "this node requires a second factor",
                hint,
            );
            let offer = offer_totp(&app, &proved.account)?;
            return Err(Refused { failure, next: Some(Box::new(NextStep::SetUpTotp(offer))) });
        }
        let act = caller.act.clone().named("user.totp.add").signing_in(person, Method::Password);
        recovery_codes = act.end(&app, enable_totp(&app, &mut proved.account, &code).await).await?;
        proved.method = Method::Totp;
    }
    Ok(start_session(&app, caller, proved, recovery_codes, login.cookie).await?)
}

/// Signs in, and marks the device as known.
pub(super) async fn start_session(
    app: &App,
    caller: Caller,
    mut proved: Proved<'_>,
    mut recovery_codes: Vec<String>,
    cookie: bool,
) -> Result<Response, Failure> {
    let person = proved.account.id;
    let proof = Proof { person, method: proved.method, groups: Vec::new(), lacks_groups: false, not_after: None };
    let mut answer = sign_in(app, caller.act, &caller.client, proof).await?;
    if proved.method == Method::RecoveryCode && !app.backend.membership().is_restricted() {
        // That may have been the last recovery code.
        recovery_codes = proved.account.save_factors(app.accounts()?).await?;
    }
    answer.recovery_codes = recovery_codes;
    device_tokens::answer(&caller.jar, answer, cookie, &proved.account.password.hash)
}
