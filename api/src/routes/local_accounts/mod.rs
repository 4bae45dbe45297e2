//! Local accounts: the first administrator, invitations, signing in with a password and a second factor, and changing
//! both.

mod account;
mod invitation;
mod login;
mod proof;
pub(crate) mod recovery;
mod stored;

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use serde::de::DeserializeOwned;
use vigil_signin::password;
use vigil_signin::pending::PendingValues;

pub use self::invitation::{FirstAdminError, create_first_admin};
use self::proof::CredentialsRefused;
use crate::app::App;
use crate::http::failure::{Failure, refusal};
use crate::http::json_body;
use crate::http::routes::Routes;
use crate::schemas::{Content, json_text};

/// Maximum request size; the largest request holds a new passkey.
const REQUEST_BYTES_MAX: usize = 16 * 1024;

pub(super) fn routes(api: &mut Routes) {
    let all = Routes::of(&[invitation::routes, login::routes, account::routes]);
    api.merge(all.route_layer(from_fn(to_the_end)));
}

fn refused_response(response: &mut Content) {
    response
        .named("CredentialsRefused")
        .json::<CredentialsRefused>()
        .about("The credentials are wrong, or a second factor is needed")
        .example(json_text!({
            "error": { "code": "second_factor_needed", "message": "this account has a second factor" },
            "second_factor": { "totp": true, "passkey": null }
        }));
}

/// Runs the handler to completion, so that a client disconnect cannot leave a change half done or unaudited.
pub(crate) async fn to_the_end(request: Request, next: Next) -> Result<Response, Failure> {
    tokio::spawn(next.run(request)).await.map_err(|_| Failure::Internal("internal error".to_owned()))
}

/// In-memory state for local accounts.
#[derive(Default)]
pub(crate) struct Local {
    pub(crate) hasher: password::Hasher,
    /// Held from reading credentials until the resulting changes are written.
    changing: tokio::sync::Mutex<()>,
    pending: PendingValues,
}

/// The JSON body. The parser's message is not passed on, since it may quote a password.
async fn body<T: DeserializeOwned>(app: &App, request: Request) -> Result<T, Failure> {
    json_body::read_within(app, request, REQUEST_BYTES_MAX).await.map_err(|failure| match failure {
        Failure::Request(_) => Failure::Request("expected a JSON object as /openapi.json describes it".to_owned()),
        failure => failure,
    })
}
