//! Checks who somebody is: passwords, one-time codes, single sign-on, and the limits on guessing.
//!
//! It stores nothing. The server's handlers read the credentials of an account, call these checks, audit the outcome
//! and start the session.

mod constant_time;
pub mod device_token;
mod error;
mod limits;
pub mod login_limits;
pub mod password;
pub mod pending;
mod random;
pub mod rate_limits;
pub mod recovery_codes;
pub mod sso;
pub mod totp;

pub use constant_time::is_same;
pub use error::SignInError;
pub use random::{new_id, random};
