//! Authentication and authorization: who the caller is, what it may do, and how often.

pub(crate) mod access;
pub(crate) mod authenticate;
pub(crate) mod cookies;
pub(crate) mod datadog_key;
pub(crate) mod device_tokens;
pub(crate) mod hec_secret;
pub(crate) mod host;
pub(crate) mod need;
pub(crate) mod origin;
pub(crate) mod rates;
pub(crate) mod session;
pub(crate) mod setup_code;
pub(crate) mod sign_in_answer;
