//! The identity that single sign-on yields, and its errors.

use vigil_model::Timestamp;

/// A user as the provider describes them. All fields are personal data, so there is no `Debug`.
#[derive(Default)]
pub struct Identity {
    /// The namespace of `subject`.
    pub provider: String,
    /// The provider's stable id. Accounts are looked up by this only: names and addresses can change and be reused.
    pub subject: String,
    pub name: Option<String>,
    pub email: Option<String>,
    /// The provider's groups.
    pub groups: Vec<String>,
    /// A request for the groups and the rest of the profile has failed.
    pub is_incomplete: bool,
    /// When this identity expires, if that may be before the session does.
    pub not_after: Option<Timestamp>,
}

/// What the connection test found out about a method that works.
pub struct Tested {
    pub detail: String,
    pub warnings: Vec<String>,
}

impl From<String> for Tested {
    fn from(detail: String) -> Tested {
        Tested { detail, warnings: Vec::new() }
    }
}

/// Why a sign-in failed. The messages contain neither secrets nor personal data.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SsoError {
    /// The credentials are not accepted.
    #[error("{0}")]
    Refused(String),
    /// The provider cannot be reached, or is temporarily out of service.
    #[error("{0}")]
    Unreachable(String),
    /// The provider's response does not match the settings.
    #[error("{0}")]
    Provider(String),
}

impl SsoError {
    pub fn refused(why: &str) -> SsoError {
        SsoError::Refused(why.to_owned())
    }
}
