//! Device tokens. A token from an earlier sign-in grants only a separate limit on failed attempts.

use data_encoding::HEXLOWER;
use vigil_model::Hash;

use crate::{SignInError, is_same, random};

/// Returns a new token, which is valid for as long as the person has this `secret`.
pub fn issue(secret: &str) -> Result<String, SignInError> {
    Ok(token(&HEXLOWER.encode(&random::<16>()?), secret))
}

/// Returns whether `given` was derived from this secret.
pub fn is_of(given: &str, secret: &str) -> bool {
    given.split_once('.').is_some_and(|(nonce, _)| is_same(given, &token(nonce, secret)))
}

fn token(nonce: &str, secret: &str) -> String {
    format!("{nonce}.{}", Hash::of("vigil device v1", format!("{nonce}.{secret}").as_bytes()))
}
