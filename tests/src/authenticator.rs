//! Computes one-time codes as an authenticator app does.

use std::time::{SystemTime, UNIX_EPOCH};

use aws_lc_rs::hmac;

/// Returns the current TOTP time step. Its code and that of the next step are both valid for at least 30 more seconds.
pub fn step() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs() / 30
}

/// Returns the code that an authenticator app would show.
pub fn totp(secret: &str, step: u64) -> String {
    let key = data_encoding::BASE32_NOPAD.decode(secret.as_bytes()).expect("base32");
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, &key), &step.to_be_bytes());
    let bytes = &tag.as_ref()[usize::from(tag.as_ref()[19] % 16)..][..4];
    format!("{:06}", (u32::from_be_bytes(bytes.try_into().expect("four")) & 0x7fff_ffff) % 1_000_000)
}
