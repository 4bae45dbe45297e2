//! Recovery codes, each of which replaces the second factor once.

use serde::{Deserialize, Serialize};
use vigil_model::Hash;

use crate::{SignInError, is_same, new_id};

const RECOVERY_CODES: usize = 10;

/// Hashed recovery codes. A code has 120 random bits, so a fast hash is enough.
#[derive(Default, Serialize, Deserialize)]
pub struct Recovery {
    id: String,
    hashes: Vec<String>,
}

impl Recovery {
    /// Replaces the set, and returns the new codes.
    pub fn renew(&mut self) -> Result<Vec<String>, SignInError> {
        let codes: Vec<String> = (0..RECOVERY_CODES).map(|_| recovery_code()).collect::<Result<_, _>>()?;
        *self = Recovery { id: new_id()?, hashes: codes.iter().map(|code| recovery_hash(code)).collect() };
        Ok(codes)
    }

    /// Returns the mark of each code.
    pub fn marks(&self) -> impl Iterator<Item = String> {
        (0..self.hashes.len()).map(|n| self.mark(n))
    }

    /// Returns the mark that records this code as used, or `None` if the code is not in the set.
    pub fn mark_of(&self, code: &str) -> Option<String> {
        let given = recovery_hash(code);
        self.hashes.iter().position(|hash| is_same(hash, &given)).map(|n| self.mark(n))
    }

    fn mark(&self, n: usize) -> String {
        format!("recovery:{}:{n}", self.id)
    }
}

/// Six groups of four characters.
fn recovery_code() -> Result<String, SignInError> {
    let letters = new_id()?;
    Ok((0..6).map(|group| &letters[4 * group..4 * group + 4]).collect::<Vec<_>>().join("-"))
}

fn recovery_hash(code: &str) -> String {
    Hash::of("vigil recovery code v1", code.replace('-', "").to_ascii_lowercase().as_bytes()).to_hex()
}
