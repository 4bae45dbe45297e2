//! Why credentials cannot be checked or created.

use std::time::Duration;

/// A failure that says nothing about whether the credentials are right.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SignInError {
    /// Holds the time until the next attempt is allowed.
    #[error("too many failed attempts")]
    Attempts(Duration),
    #[error("too many people are signing in at once")]
    Busy,
    #[error("cannot get random bytes from the system")]
    NoRandomness,
    #[error("a password could not be hashed")]
    Hashing,
}
