//! Local accounts: the first administrator, invitations, signing in with a password and a second factor, and changing
//! both.

pub(crate) mod account;
pub(crate) mod invitation;
pub(crate) mod login;
mod password;
pub(crate) mod proof;
pub(crate) mod recovery;
mod stored;
mod totp;

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use serde::de::DeserializeOwned;

pub use self::invitation::{FirstAdminError, create_first_admin};
use self::proof::CredentialsRefused;
use crate::app::App;
use crate::auth::constant_time::is_same;
use crate::http::failure::{Failure, refusal};
use crate::http::json_body;
use crate::http::routes::Routes;
use crate::schemas::{Content, json_text};

/// Maximum request size; the largest request holds a new passkey.
const REQUEST_BYTES_MAX: usize = 16 * 1024;
/// Lifetime of a pending challenge or unconfirmed TOTP secret.
const PENDING_TIME: Duration = Duration::from_secs(600);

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
    /// At most one of each kind per account, and only after its password was verified.
    pending: Mutex<PendingValues>,
}

/// Value and expiry time, keyed by credential generation and kind.
type PendingValues = BTreeMap<(String, Pending), (String, Duration)>;

/// Kinds of values that were issued and await a response.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Pending {
    TotpSecret,
    CreationChallenge,
    LoginChallenge,
}

impl Pending {
    fn put(self, app: &App, generation: &str, value: &str) {
        let expires = app.options.clock.now() + PENDING_TIME;
        Pending::all(app).insert((generation.to_owned(), self), (value.to_owned(), expires));
    }

    fn get(self, app: &App, generation: &str) -> Option<String> {
        Pending::all(app).get(&(generation.to_owned(), self)).map(|(value, _)| value.clone())
    }

    fn take(self, app: &App, generation: &str) -> Option<String> {
        Pending::all(app).remove(&(generation.to_owned(), self)).map(|(value, _)| value)
    }

    fn all(app: &App) -> MutexGuard<'_, PendingValues> {
        let now = app.options.clock.now();
        let mut all = app.local.pending.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, (_, expires)| *expires > now);
        all
    }
}

/// The JSON body. The parser's message is not passed on, since it may quote a password.
async fn body<T: DeserializeOwned>(app: &App, request: Request) -> Result<T, Failure> {
    json_body::read_within(app, request, REQUEST_BYTES_MAX).await.map_err(|failure| match failure {
        Failure::Request(_) => Failure::Request("expected a JSON object as /openapi.json describes it".to_owned()),
        failure => failure,
    })
}
