//! Time-based one-time codes (RFC 6238) with the parameters that all authenticator apps support: SHA-1, six digits, 30
//! seconds.

use aws_lc_rs::hmac;
use data_encoding::BASE32_NOPAD;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};
use vigil_model::Timestamp;

use crate::SignInError;
use crate::constant_time::is_same;
use crate::random::random;

const STEP_MS: i64 = 30_000;
pub const DIGITS: usize = 6;

/// The authenticator app of an account, as it is stored.
#[derive(Serialize, Deserialize)]
pub struct Totp {
    /// Identifies the secret in the marks of used codes.
    pub id: String,
    pub secret: String,
}

impl Totp {
    /// Returns the mark that records the code of this time step as used.
    pub fn mark(&self, step: i64) -> String {
        format!("totp:{}:{step}", self.id)
    }
}

/// 160 random bits in base32.
pub fn new_secret() -> Result<String, SignInError> {
    Ok(BASE32_NOPAD.encode(&random::<20>()?))
}

/// Returns the URI that an authenticator app reads from a QR code.
pub fn uri(secret: &str, name: &str) -> String {
    format!("otpauth://totp/Vigil:{}?secret={secret}&issuer=Vigil", utf8_percent_encode(name, NON_ALPHANUMERIC))
}

/// Returns the time step for which `given` is valid. Allows one step either way for clock skew and typing.
pub fn verify(secret: &str, given: &str, now: Timestamp) -> Option<i64> {
    let key = BASE32_NOPAD.decode(secret.as_bytes()).ok().filter(|key| !key.is_empty())?;
    let current = now.millis().div_euclid(STEP_MS);
    (current - 1..=current + 1).filter(|step| is_same(&code(&key, *step), given)).max()
}

fn code(key: &[u8], step: i64) -> String {
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, key), &step.to_be_bytes());
    let tag = tag.as_ref();
    let at = usize::from(tag[19] & 0xf);
    let number = u32::from_be_bytes([tag[at] & 0x7f, tag[at + 1], tag[at + 2], tag[at + 3]]);
    format!("{:0DIGITS$}", number % 1_000_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &[u8] = b"12345678901234567890";

    #[test]
    fn codes_are_those_of_the_standard() {
        for (seconds, expected) in [(59, "287082"), (1_111_111_109, "081804"), (20_000_000_000, "353130")] {
            assert_eq!(code(KEY, seconds / 30), expected);
        }
    }

    #[test]
    fn a_code_is_good_for_a_short_time() {
        let secret = BASE32_NOPAD.encode(KEY);
        let accepted = |step| verify(&secret, &code(KEY, step), Timestamp::from_millis(100 * STEP_MS));
        assert_eq!([98, 99, 100, 101, 102].map(accepted), [None, Some(99), Some(100), Some(101), None]);
        assert_eq!(verify(&secret, "", Timestamp(0)), None);
    }
}
