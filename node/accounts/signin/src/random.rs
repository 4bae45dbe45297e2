//! Random bytes for secrets, salts and ids.

use data_encoding::BASE32_NOPAD;

use crate::SignInError;

/// Returns random bytes from the operating system.
pub fn random<const N: usize>() -> Result<[u8; N], SignInError> {
    let mut bytes = [0; N];
    aws_lc_rs::rand::fill(&mut bytes).map_err(|_| SignInError::NoRandomness)?;
    Ok(bytes)
}

/// 160 random bits in lower-case base32.
pub fn new_id() -> Result<String, SignInError> {
    Ok(BASE32_NOPAD.encode(&random::<20>()?).to_ascii_lowercase())
}
