//! Hands a device token to a client that has signed in.

use std::time::Duration;

use axum::response::Response;
use vigil_signin::device_token;

use crate::auth::cookies::Jar;
use crate::auth::sign_in_answer::SignInAnswer;
use crate::http::failure::Failure;

/// Name of the cookie that holds the token.
pub(crate) const NAME: &str = "device";
const COOKIE_TIME: Duration = Duration::from_secs(365 * 86_400);

/// Builds a sign-in response with a new token for this `secret`.
pub(crate) fn answer(jar: &Jar, mut signed_in: SignInAnswer, cookie: bool, secret: &str) -> Result<Response, Failure> {
    let token = device_token::issue(secret)?;
    if !cookie {
        signed_in.device = Some(token.clone());
    }
    let mut response = jar.answer(signed_in, cookie);
    if cookie {
        jar.set(&mut response, NAME, &token, COOKIE_TIME);
    }
    Ok(response)
}
