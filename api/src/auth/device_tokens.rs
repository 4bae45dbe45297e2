//! Device tokens. A token from an earlier sign-in grants only a separate limit on failed attempts.

use std::time::Duration;

use axum::response::Response;
use data_encoding::HEXLOWER;
use vigil_model::Hash;

use crate::auth::constant_time::is_same;
use crate::auth::cookies::Jar;
use crate::auth::random::random;
use crate::auth::sign_in_answer::SignInAnswer;
use crate::http::failure::Failure;

/// Name of the cookie that holds the token.
pub(crate) const NAME: &str = "device";
const COOKIE_TIME: Duration = Duration::from_secs(365 * 86_400);

/// Builds a sign-in response with a new token, which is valid for as long as the person has this `secret`.
pub(crate) fn answer(jar: &Jar, mut signed_in: SignInAnswer, cookie: bool, secret: &str) -> Result<Response, Failure> {
    let token = token(&HEXLOWER.encode(&random::<16>()?), secret);
    if !cookie {
        signed_in.device = Some(token.clone());
    }
    let mut response = jar.answer(signed_in, cookie);
    if cookie {
        jar.set(&mut response, NAME, &token, COOKIE_TIME);
    }
    Ok(response)
}

/// Returns whether `given` was derived from this secret.
pub(crate) fn is_of(given: &str, secret: &str) -> bool {
    given.split_once('.').is_some_and(|(nonce, _)| is_same(given, &token(nonce, secret)))
}

fn token(nonce: &str, secret: &str) -> String {
    format!("{nonce}.{}", Hash::of("vigil device v1", format!("{nonce}.{secret}").as_bytes()))
}
